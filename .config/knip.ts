import type { KnipConfig } from "knip";
import { ENTRY_POINTS } from "../scripts/entry-points.js";

export default {
  entry: [
    ...Object.values(ENTRY_POINTS),
    "src/peer/worker/worker-main.ts",
    "src/agent/cli/main.ts",
    "src/agent/cli/demo/demo-member.ts",
    "src/agent/cli/simulate/run-worker.ts",
    "src/agent/dashboard/main.tsx",
    "test/**/*.test.ts",
    "test/faults/support/table-reporter.ts",
    "test/engines/support/runner.ts",
    "test/kubernetes/run-plan.ts",
    "test/processes/soak/worker.ts",
    "test/applications/*.ts",
    "test/platforms/smoke.js",
    "test/released/{member,owner-member,store/member}.ts",
    "test/released/types/*.ts",
    "test/attack/agent.ts",
    "test/attack/attacker.ts",
    "examples/**/*.{ts,js}",
    "bench/**/*.ts",
    "scripts/screenshots.ts",
  ],
  project: ["src/**/*.{ts,tsx}", "test/**/*.ts", "examples/**/*.{ts,js}", "scripts/**/*.ts"],
  paths: {
    "gossip/internal/*.js": ["./src/internal/*.ts"],
  },
  ignoreDependencies: ["@bufbuild/protoc-gen-es"],
  ignoreBinaries: [
    "pngquant",
    "systemd-analyze",
    "ip",
    "umount",
    "mkfifo",
    "go",
    "dpkg-query",
    "faketime",
  ],
  ignore: ["src/**/gen/**", "test/packed/{project,frameworks,pubsub}/**"],
} satisfies KnipConfig;
