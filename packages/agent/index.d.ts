export * from "gossip/admin";
