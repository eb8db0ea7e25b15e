// Builds the modules of one peer's membership state machine (its node) in dependency order. Each module receives only
// modules that were built before it.

import { Detector } from "./detection/detector.js";
import { LongAbsence } from "./detection/long-absence.js";
import { Periods } from "./detection/periods.js";
import { Prober } from "./detection/prober.js";
import { SilentLinks } from "./detection/silent-links.js";
import { Stalls } from "./detection/stalls.js";
import { ExchangePartner } from "./exchanges/exchange-partner.js";
import { ExchangeSchedule } from "./exchanges/exchange-schedule.js";
import { Exchanges } from "./exchanges/exchanges.js";
import { Reconnects } from "./joining/reconnects.js";
import { SeedLinks } from "./joining/seed-links.js";
import { Handshake } from "./links/handshake.js";
import { LinkControl } from "./links/link-control.js";
import { LinkInquiries } from "./links/link-inquiries.js";
import type { Module } from "./links/module.js";
import type { NodeOptions } from "./node-options.js";
import { MassJoin } from "./overlay/mass-join.js";
import { NeighbourLinks } from "./overlay/neighbour-links.js";
import { Newcomers } from "./overlay/newcomers.js";
import { RumorSender } from "./overlay/rumor-sender.js";
import { ClockCorrection } from "./self/clock-correction.js";
import { LeaveAnnouncement } from "./self/leave-announcement.js";
import { Refutation } from "./self/refutation.js";
import { SelfCorrection } from "./self/self-correction.js";
import { newTables } from "./tables.js";
import { RecordAdmission } from "./updates/record-admission.js";
import { Updates } from "./updates/updates.js";

/**
 * All tables and modules of one peer's membership state machine. Only `Node` and `NodeView` have access to all of them.
 */
export type Wiring = ReturnType<typeof wire>;

/** Builds the tables and modules of one peer's membership state machine (its node). */
export function wire(options: NodeOptions, now: number) {
  const tables = newTables(options, now);
  const control = new LinkControl(tables);
  const handshake = new Handshake({ ...tables, control, uniqueId: options.uniqueId });
  const inquiries = new LinkInquiries({ ...tables, control }, now);

  const massJoin = new MassJoin(tables, now);
  const newcomers = new Newcomers({ ...tables, control });
  const rumorSender = new RumorSender({ ...tables, control, massJoin });
  const neighbourLinks = new NeighbourLinks({ ...tables, control, massJoin }, now);

  const stalls = new Stalls(tables);
  const periods = new Periods(tables, now);
  const prober = new Prober({ ...tables, control, newcomers });
  const silentLinks = new SilentLinks({ ...tables, control, prober });
  const absence = new LongAbsence({ ...tables, prober }, now);
  const detector = new Detector({ ...tables, control, newcomers, rumorSender, prober });

  const refutation = new Refutation({ ...tables, rumorSender, prober });
  const selfCorrection = new SelfCorrection({ ...tables, control, rumorSender, refutation }, now);
  const clockCorrection = new ClockCorrection({ ...tables, control });
  const leave = new LeaveAnnouncement({ ...tables, control, newcomers, rumorSender, prober });

  const exchanges = new Exchanges({ ...tables, control, prober, absence }, now);
  const exchangePartner = new ExchangePartner(tables.table, prober.pending, massJoin);
  const schedule = new ExchangeSchedule({ ...tables, massJoin, exchanges, exchangePartner }, now);

  const admission = new RecordAdmission({ ...tables, newcomers });
  const updates = new Updates({
    ...tables,
    control,
    newcomers,
    massJoin,
    detector,
    prober,
    selfCorrection,
    exchanges,
    admission,
  });

  const seeds = new SeedLinks({ ...tables, control, prober, exchanges });
  const reconnects = new Reconnects({ ...tables, control, exchanges }, now);

  // Incoming frames, internal events (facts) and timeouts are delivered to the modules in this order.
  const modules = {
    stalls,
    control,
    handshake,
    inquiries,
    massJoin,
    newcomers,
    rumorSender,
    prober,
    silentLinks,
    periods,
    absence,
    // `clockCorrection` must come before `detector`. A peer adopts a single other peer's clock only while it is alone,
    // so it must compare clocks before the detector lists a linked member as live again.
    clockCorrection,
    // `refutation` must come before `detector`. A missed probe must first count as evidence about our own network,
    // before it can make the detector declare a member failed.
    refutation,
    // This module must come before `detector`, so that a reported leave can explain a lost link before the detector
    // investigates the loss.
    updates,
    detector,
    selfCorrection,
    exchanges,
    schedule,
    seeds,
    reconnects,
    neighbourLinks,
    leave,
  } satisfies Record<string, Module>;
  return { ...tables, ...modules, modules: Object.values<Module>(modules) };
}
