/**
 * Simulates a container with a memory limit for a peer. The simulated memory usage is the size of the buffers (slabs)
 * that the peer's stores have allocated, plus `otherBytes`.
 */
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
  // Record the peak usage at each allocation, so that the recorded peak does not depend on how often the store polls
  // its memory usage.
  memory.allocate = (bytes) => {
    container.mostBytes = Math.max(container.mostBytes, memory.resident().usedBytes + bytes);
    return allocate(bytes);
  };
  return container;
}
