// A peer's TLS: reloads its certificates on request, and counts and logs failed handshakes.

import { GossipError } from "../../base/core/errors.js";
import { thrownText } from "../../base/core/thrown.js";
import type { KindLogger } from "../../base/logger.js";
import { type TlsMaterial, TransportTls } from "../../transport/tls/transport-tls.js";
import { CertificateExpiry, expiredMessage } from "./certificate-expiry.js";
import { HandshakeLog, type TlsFigures } from "./handshake-log.js";
import { readTls, type TlsOptions, tlsWarning } from "./tls-files.js";

const BOUND_TO_PORT =
  "tls.cert is bound to a port, and a one-off process listens on a free port: give it a certificate for the whole host (gossip certs issue NAME --host HOST), in GOSSIP_TLS_CERT and GOSSIP_TLS_KEY";

/** The TLS state of one peer or admin service: its certificates, their expiry, and the log of failed handshakes. */
export class PeerTls {
  readonly transport: TransportTls;
  readonly #logger: KindLogger;
  /** The name of the option that supplied the certificates, for use in error messages. Undefined means `tls`. */
  readonly #option: string | undefined;
  readonly #handshakes: HandshakeLog;
  #options: TlsOptions;
  readonly #end = new CertificateExpiry(() => this.#onEnd());
  /** This peer's advertised address, which its certificate must cover. Undefined until the address is known. */
  #address: string | undefined;

  private constructor(
    options: TlsOptions,
    material: TlsMaterial,
    logger: KindLogger,
    option: string | undefined,
  ) {
    this.#options = options;
    this.#logger = logger;
    this.#option = option;
    this.#handshakes = new HandshakeLog(logger);
    this.transport = new TransportTls(material, this.#handshakes.onFailure);
    this.#end.follow(this.transport.own.expiresAtMs);
  }

  /** Reads the certificates. Rejects with INVALID_TLS if they are unusable. */
  static async open(options: TlsOptions, logger: KindLogger, option?: string): Promise<PeerTls> {
    const material = await readTls(options, option);
    const warning = tlsWarning(material, Date.now());
    if (warning !== undefined) logger.warn({}, warning);
    return new PeerTls(options, material, logger, option);
  }

  get figures(): TlsFigures {
    return { ...this.#handshakes.figures, certificateExpiresAt: this.transport.own.expiresAtMs };
  }

  /** Returns an error message if our certificate has expired at `nowMs`, and undefined otherwise. */
  fault(nowMs: number): string | undefined {
    return expiredMessage(this.transport.own.expiresAtMs, nowMs);
  }

  /** Stops watching for the certificate's expiry. */
  close(): void {
    this.#end.close();
  }

  /**
   * Sets the advertised address. Throws if the certificate does not cover that address, because other peers would
   * reject it.
   */
  setAddress(address: string, isOneOff = false): void {
    if (isOneOff && this.transport.own.peerIds.length > 0)
      throw new GossipError("INVALID_TLS", BOUND_TO_PORT);
    this.#address = address;
    this.#handshakes.address = address;
    const fault = this.transport.own.claimFault(address);
    if (fault !== undefined) throw claimError(fault);
  }

  /**
   * Rereads the certificate files, or switches to the given options. If the new certificates are unusable, it keeps the
   * current ones, logs the error and rejects.
   */
  async reload(options: TlsOptions = this.#options): Promise<void> {
    try {
      await this.#reload(options);
    } catch (error) {
      const reason = thrownText(error);
      this.#logger.error(
        { address: this.#address, reason },
        `certificates not reloaded: ${reason}`,
      );
      throw error;
    }
  }

  async #reload(options: TlsOptions): Promise<void> {
    const material = await readTls(options, this.#option);
    const next = new TransportTls(material).own;
    const fault = this.#address === undefined ? undefined : next.claimFault(this.#address);
    if (fault !== undefined) throw claimError(fault);
    const warning = tlsWarning(material, Date.now());
    this.transport.change(material);
    this.#end.follow(next.expiresAtMs);
    this.#options = options;
    const expiresAt = new Date(next.expiresAtMs).toISOString();
    const fields = { address: this.#address, expiresAt };
    this.#logger.info(
      fields,
      `certificates reloaded, for new connections; ours ends at ${expiresAt}`,
    );
    if (warning !== undefined) this.#logger.warn({ address: this.#address }, warning);
  }

  #onEnd(): void {
    const fault = this.fault(Date.now());
    if (fault !== undefined) this.#logger.error({ address: this.#address }, fault);
  }
}

function claimError(fault: string): GossipError {
  const message = `tls.cert does not fit this peer: ${fault}. Issue it for the advertised address (gossip certs issue)`;
  return new GossipError("INVALID_TLS", message);
}
