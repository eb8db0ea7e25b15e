# The template of scripts/test-codecs.ts. It names the plugin's file, because Vitest may run without npm's PATH.
version: v2
clean: true
plugins:
  - local: [node, node_modules/@bufbuild/protoc-gen-es/bin/protoc-gen-es]
    out: test/gen
    opt:
      - target=ts
      - import_extension=js
      - erasable_syntax=true
inputs:
  - directory: proto
    exclude_paths: [proto/gossip/admin, proto/grpc]
