# Works offline: the plugin is the one in node_modules.
version: v2
clean: true
plugins:
  - local: protoc-gen-es
    out: src/agent/gen
    opt:
      - target=ts
      - import_extension=js
      - erasable_syntax=true
inputs:
  - directory: proto
    paths: [proto/gossip/admin, proto/grpc/health, proto/grpc/reflection/v1]
