// Shared helpers of the link tests: a link that records its callbacks, and a listener that accepts links.

import { expect } from "vitest";
import type {
  Link,
  LinkEnd,
  LinkListener,
  LinkRequest,
  LinkService,
  ListenOptions,
  Transport,
} from "../../../src/transport/transport.js";
import { eventually } from "../../support/eventually.js";
import { echo, listenWith, toTexts } from "./calling.js";

/** The gRPC method at which the tests' listeners accept links. */
export const LINK = "/test.Echo/Link";

/** One side of a link in a test. It records the frames that it receives, and how the link ended. */
export class TestLink implements LinkListener {
  readonly frames: Uint8Array[] = [];
  readonly ends: LinkEnd[] = [];
  /** How often `onDrained` has been called. */
  drains = 0;
  /** Called for each received frame. */
  react: (frame: Uint8Array) => void = () => {};
  #link: Link | undefined;

  constructor(link?: Link) {
    this.#link = link;
  }

  get link(): Link {
    return this.#link ?? expect.fail("there is no link yet");
  }

  get texts(): string[] {
    return toTexts(this.frames);
  }

  /** Opens a link. The default timeout is long enough that a healthy link never reaches it. */
  static open(
    transport: Transport,
    request: Partial<LinkRequest> & Pick<LinkRequest, "address">,
  ): TestLink {
    const opened = new TestLink();
    opened.#open(transport, { method: LINK, timeoutMs: 600_000, ...request });
    return opened;
  }

  onDrained(): void {
    this.drains += 1;
  }

  onFrame(frame: Uint8Array): void {
    expect(this.#link).toBeDefined();
    expect(this.ends).toEqual([]);
    this.frames.push(frame);
    this.react(frame);
  }

  onEnd(end: LinkEnd): void {
    expect(this.#link).toBeDefined();
    this.ends.push(end);
  }

  send(...texts: readonly string[]): void {
    for (const text of texts) this.link.send(new Uint8Array(Buffer.from(text)));
  }

  /** Waits until the link has ended, and returns how it ended. */
  async ended(): Promise<LinkEnd> {
    await eventually(() => expect(this.ends).toHaveLength(1));
    return this.ends[0] ?? expect.fail("no end");
  }

  #open(transport: Transport, request: LinkRequest): void {
    this.#link = transport.openLink(request, this);
  }
}

/** A listening test server that accepts links. */
export interface LinkHost {
  readonly address: string;
  /** The accepted links, in order of arrival. */
  readonly links: readonly TestLink[];
  /** Waits for the first accepted link. */
  first(): Promise<TestLink>;
}

/** Listens for links, and calls `onLink` for each accepted link. */
export async function hostLinks(
  transport: Transport,
  onLink: (link: TestLink) => void = () => {},
  options: Partial<ListenOptions> = {},
): Promise<LinkHost> {
  const accepted: TestLink[] = [];
  const service: LinkService = {
    method: LINK,
    onLink(link) {
      const side = new TestLink(link);
      accepted.push(side);
      onLink(side);
      return side;
    },
  };
  const address = await listenWith(transport, echo, { links: service, ...options });
  return {
    address,
    links: accepted,
    first: () => eventually(() => accepted[0] ?? expect.fail("no link came")),
  };
}
