#!/usr/bin/env node
// The command of the package `gossip`. The build copies this file to dist/cli/main.js.
await import(new URL("dist/cli/main.js", import.meta.resolve("gossip/package.json")).href);
