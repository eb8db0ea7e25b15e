/** Puts a peer into a container, of which its stores' cells and `otherBytes` are used. */
export function limitMemory(peer, limitBytes) {
  const { memory } = peer.runtime.setup.environment;
  const { allocate } = memory;
  const container = { limitBytes, otherBytes: 0, mostBytes: 0 };
  memory.resident = () => {
    let usedBytes = container.otherBytes;
    for (const { core } of peer.runtime.features.stores.members.values())
      usedBytes += core.usage.slabs.bytes;
    return { usedBytes, limitBytes: container.limitBytes };
  };
  // The peak must not depend on how often the guard looks.
  memory.allocate = (bytes) => {
    container.mostBytes = Math.max(container.mostBytes, memory.resident().usedBytes + bytes);
    return allocate(bytes);
  };
  return container;
}
