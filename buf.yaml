version: v2
modules:
  - path: proto
lint:
  ignore:
    # The contracts of gRPC itself, which are fixed.
    - proto/grpc
  use:
    - STANDARD
  except:
    # The contract of gossip.proto is fixed and has no package, so the rules on packages and on
    # the names of requests and responses do not fit it.
    - PACKAGE_DEFINED
    - PACKAGE_DIRECTORY_MATCH
    - PACKAGE_VERSION_SUFFIX
    - RPC_REQUEST_RESPONSE_UNIQUE
    - RPC_REQUEST_STANDARD_NAME
    - RPC_RESPONSE_STANDARD_NAME
    # The service of the native protocol is named as its documents name it.
    - SERVICE_SUFFIX
breaking:
  use:
    - WIRE_JSON
