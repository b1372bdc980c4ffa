/**
 * Server reflection (grpc.reflection.v1 and v1alpha, which are identical). Clients such as grpcurl
 * learn the API from the server. The server returns the API's file descriptors unchanged, plus the
 * descriptors for the health service and for error details.
 */
import {
  fileDescriptors,
  type FileDescriptor,
  ProtoReader,
  ProtoWriter,
  standardDescriptors,
  WireType,
} from '@kvstore/api';
import { GrpcStatus } from '@kvstore/contract';
import type { RpcServer } from '@kvstore/grpc';
import { readRequest } from './read-request.ts';

const FILES = [...fileDescriptors, ...standardDescriptors];
const VERSIONS = ['v1', 'v1alpha'] as const;

/** Fields of ServerReflectionRequest. */
const RequestField = { fileByName: 3, fileOfSymbol: 4, services: 7 } as const;
/**
 * Fields of ServerReflectionResponse. The messages in them have these fields:
 *   files     1 descriptor (repeated)
 *   services  1 service (repeated; each: 1 name)
 *   error     1 code, 2 message
 */
const ResponseField = { request: 2, files: 4, services: 6, error: 7 } as const;

interface ReflectionRequest {
  readonly request: Buffer;
  /** The number of the request field that is set. */
  readonly field: number;
  readonly name: string;
}

export function serveReflection(server: RpcServer, services: readonly string[]): void {
  for (const version of VERSIONS) {
    const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
    server.bidiStream(path, (message, call) => {
      const parsed = readRequest(message, readReflectionRequest, (status) => call.end(status));
      if (parsed !== undefined) call.write(encodeResponse(parsed, services));
    });
  }
}

function encodeResponse(
  { request, field, name }: ReflectionRequest,
  services: readonly string[],
): Buffer {
  const writer = new ProtoWriter().bytes(ResponseField.request, request);
  if (field === RequestField.services) {
    return writer
      .message(ResponseField.services, () => {
        for (const service of services) writer.message(1, () => writer.text(1, service));
      })
      .finish();
  }
  const file = requestedFile(field, name);
  if (file === undefined) {
    return writer
      .message(ResponseField.error, () =>
        writer.uint(1, GrpcStatus.notFound).text(2, `not found: ${name}`),
      )
      .finish();
  }
  return writer
    .message(ResponseField.files, () => {
      for (const each of withDependencies(file)) {
        writer.bytes(1, Buffer.from(each.base64, 'base64'));
      }
    })
    .finish();
}

function requestedFile(field: number, name: string): FileDescriptor | undefined {
  if (field === RequestField.fileByName) return FILES.find((file) => file.name === name);
  if (field === RequestField.fileOfSymbol) return FILES.find((file) => file.symbols.includes(name));
  return undefined;
}

/** The request's fields form a protobuf `oneof`, so the last one wins. Throws `DecodeError`. */
export function readReflectionRequest(request: Buffer): ReflectionRequest {
  const reader = new ProtoReader(request);
  let parsed: ReflectionRequest = { request, field: 0, name: '' };
  for (let field = reader.nextField(); field !== 0; field = reader.nextField()) {
    const isSupported =
      field === RequestField.fileByName ||
      field === RequestField.fileOfSymbol ||
      field === RequestField.services;
    if (!isSupported) reader.skip();
    else if (reader.matchOrSkip(WireType.bytes)) parsed = { request, field, name: reader.text() };
  }
  return parsed;
}

function withDependencies(file: FileDescriptor): readonly FileDescriptor[] {
  return [file, ...FILES.filter(({ name }) => file.dependencies.includes(name))];
}
