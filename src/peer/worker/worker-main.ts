// The entry point of the worker thread for `detector: "worker"`.

import { workerData } from "node:worker_threads";
import { WorkerChannel } from "./thread-channel.js";
import type { WorkerNotices, WorkerSetup } from "./worker-contract.js";
import { WorkerHost } from "./worker-host.js";

const setup: WorkerSetup = workerData;
const channel = new WorkerChannel<WorkerNotices>(setup.handles);
channel.serve(new WorkerHost(setup, channel));
