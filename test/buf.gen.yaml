# What protobuf-es makes of the protocols of peers, which the library encodes by hand: for the tests.
version: v2
clean: true
plugins:
  - local: protoc-gen-es
    out: test/gen
    opt:
      - target=ts
      - import_extension=js
inputs:
  - directory: proto
    exclude_paths: [proto/gossip/admin, proto/grpc]
