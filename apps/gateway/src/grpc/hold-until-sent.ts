/**
 * Keeps the memory of a gRPC response reserved while it waits for the client's flow-control window
 * or the socket.
 */
import type { UnaryCall } from '@kvstore/grpc';
import type { AnswerMemory } from '@kvstore/service';

export function holdUntilSent(call: UnaryCall, memory: AnswerMemory): void {
  const { unsentBytes } = call;
  if (unsentBytes === 0) return memory.close();
  // Raise the reservation to at least the unsent size.
  memory.growTo(unsentBytes);
  call.onSent(() => memory.close());
}
