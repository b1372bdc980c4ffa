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
const Asked = { fileByName: 3, fileOfSymbol: 4, services: 7 } as const;
/** Fields of ServerReflectionResponse. */
const Told = { request: 2, files: 4, services: 6, error: 7 } as const;

interface Question {
  readonly request: Buffer;
  /** The number of the request field that is set. */
  readonly field: number;
  readonly name: string;
}

export function serveReflection(server: RpcServer, services: readonly string[]): void {
  for (const version of VERSIONS) {
    const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
    server.bidiStream(path, (message, call) => {
      const question = readRequest(message, readQuestion, (status) => call.end(status));
      if (question !== undefined) call.write(answerTo(question, services));
    });
  }
}

function answerTo({ request, field, name }: Question, services: readonly string[]): Buffer {
  const writer = new ProtoWriter().bytes(Told.request, request);
  if (field === Asked.services) {
    return writer
      .message(Told.services, () => {
        for (const service of services) writer.message(1, () => writer.text(1, service));
      })
      .finish();
  }
  const file = FILES.find(
    (each) =>
      (field === Asked.fileByName && each.name === name) ||
      (field === Asked.fileOfSymbol && each.symbols.includes(name)),
  );
  if (file === undefined) {
    return writer
      .message(Told.error, () => writer.uint(1, GrpcStatus.notFound).text(2, `not found: ${name}`))
      .finish();
  }
  return writer
    .message(Told.files, () => {
      for (const each of withDependencies(file)) {
        writer.bytes(1, Buffer.from(each.base64, 'base64'));
      }
    })
    .finish();
}

/** The last field wins, as in every oneof. Throws `DecodeError`. */
export function readQuestion(request: Buffer): Question {
  const reader = new ProtoReader(request);
  let question: Question = { request, field: 0, name: '' };
  for (let field = reader.next(); field !== 0; field = reader.next()) {
    if (field === Asked.fileByName || field === Asked.fileOfSymbol || field === Asked.services) {
      if (reader.is(WireType.bytes)) question = { request, field, name: reader.text() };
    } else reader.skip();
  }
  return question;
}

function withDependencies(file: FileDescriptor): readonly FileDescriptor[] {
  return [file, ...FILES.filter(({ name }) => file.dependencies.includes(name))];
}
