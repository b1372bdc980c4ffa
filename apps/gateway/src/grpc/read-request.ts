/**
 * Reads requests of the standard tool services (health and reflection), whose errors are plain gRPC
 * statuses.
 */
import { GrpcStatus } from '@kvstore/contract';
import type { Status } from '@kvstore/grpc';
import { DecodeError } from '@kvstore/std';

const INVALID_MESSAGE: Status = {
  code: GrpcStatus.invalidArgument,
  message: 'The message is not a valid request for this method.',
};

/** Returns undefined if the message was invalid and the call was refused. */
export function readRequest<Request>(
  message: Buffer,
  read: (message: Buffer) => Request,
  refuse: (status: Status) => void,
): Request | undefined {
  try {
    return read(message);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    refuse(INVALID_MESSAGE);
    return undefined;
  }
}
