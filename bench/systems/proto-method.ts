/** Methods of a `.proto` file, with the messages as plain objects. */
import { loadSync } from '@grpc/proto-loader';
import type { GrpcMethod } from './dialect.ts';

interface MethodDefinition {
  readonly path: string;
  readonly requestSerialize: (message: object) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => object;
}

export interface ProtoMethod<Reply> {
  readonly method: string;
  readonly request: (key: string) => object;
  readonly values: (reply: Reply) => readonly Buffer[];
}

/** Reads the file once, and returns a factory for the methods of `service`. */
export function loadService(file: string, includeDirectory: string, service: string) {
  const definition = loadSync(file, {
    includeDirs: [includeDirectory],
    keepCase: true,
    longs: Number,
  })[service] as Readonly<Record<string, MethodDefinition>> | undefined;
  if (definition === undefined) throw new Error(`${file} has no service ${service}`);
  return <Reply>({ method, request, values }: ProtoMethod<Reply>): GrpcMethod => {
    const found = definition[method];
    if (found === undefined) throw new Error(`${service} has no method ${method}`);
    return {
      path: found.path,
      encode: (key) => found.requestSerialize(request(key)),
      values: (bytes) => values(found.responseDeserialize(bytes) as Reply),
    };
  };
}
