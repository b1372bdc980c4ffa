/**
 * `/kvstore.protoset`: the declaration of the gRPC API as a `google.protobuf.FileDescriptorSet`.
 * Protobuf compilers and generic clients can read it. So a client needs no file from the
 * repository, and always has the API of the running version.
 */
import { Controller, Get, Req, Res } from '@nestjs/common';
import { fileDescriptors, ProtoWriter } from '@kvstore/api';
import type { HttpReply, HttpRequest } from '@kvstore/nest-kit';
import { answerBytes } from '../http/json-answer.ts';

@Controller()
export class ProtoSetController {
  @Get('/kvstore.protoset')
  protoSet(@Req() request: HttpRequest, @Res() reply: HttpReply): void {
    answerBytes(request, reply, protoSet(), {
      'content-type': 'application/octet-stream',
      'cache-control': 'no-cache',
      'x-content-type-options': 'nosniff',
    });
  }
}

/** Reverses the descriptors so that each file follows its imports, as some readers require. */
function protoSet(): Buffer {
  const writer = new ProtoWriter();
  for (const { base64 } of fileDescriptors.toReversed()) {
    writer.bytes(1, Buffer.from(base64, 'base64'));
  }
  return writer.finish();
}
