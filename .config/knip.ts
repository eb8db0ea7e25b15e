import type { KnipConfig } from "knip";
import { ENTRY_POINTS } from "../scripts/entry-points.js";

export default {
  entry: [
    ...Object.values(ENTRY_POINTS),
    "src/peer/worker/worker-main.ts",
    "src/agent/cli/main.ts",
    "src/agent/cli/demo/demo-member.ts",
    "dashboard/main.tsx",
    "test/**/*.test.ts",
    "test/faults/support/table-reporter.ts",
    "test/engines/support/runner.ts",
    "test/kubernetes/run-plan.ts",
    "test/processes/soak/worker.ts",
    "test/applications/*.ts",
    "test/platforms/smoke.js",
    "test/released/{member,owner-member,store/member}.ts",
    "test/verification/command/run-worker.ts",
    "test/attack/agent.ts",
    "test/attack/attacker.ts",
    "examples/**/*.{ts,js}",
    "bench/**/*.ts",
    "scripts/screenshots.ts",
  ],
  project: [
    "src/**/*.ts",
    "dashboard/**/*.{ts,tsx}",
    "test/**/*.ts",
    "examples/**/*.{ts,js}",
    "scripts/**/*.ts",
  ],
  paths: {
    "gossip/internal/*.js": ["./src/internal/*.ts"],
  },
  ignoreDependencies: [
    "@bufbuild/protoc-gen-es",
    "@stryker-mutator/vitest-runner",
    "lua-redis-wasm",
  ],
  ignoreBinaries: [
    "pngquant",
    "systemd-analyze",
    "ip",
    "umount",
    "dpkg-query",
    "faketime",
    "nsenter",
    "unshare",
  ],
  ignore: ["src/**/gen/**", "test/packed/{project,frameworks,pubsub}/**", "examples/frameworks/**"],
} satisfies KnipConfig;
