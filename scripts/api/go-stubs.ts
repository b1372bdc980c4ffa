/** Generates the messages and gRPC stubs of the Go client from `kvstore.proto`. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const ROOT = join(import.meta.dirname, '../..');
const FILES = ['kvstore.pb.go', 'kvstore_grpc.pb.go'];

/** The programs that must be in `PATH`. */
export const GO_GENERATORS = ['protoc', 'protoc-gen-go', 'protoc-gen-go-grpc'];

/** The text of each file, by its path in the repository. */
export function goStubs(): Readonly<Record<string, string>> {
  const folder = mkdtempSync(join(tmpdir(), 'kvstore-go-stubs-'));
  try {
    writeFileSync(join(folder, 'kvstore.proto'), plainDeclaration());
    const options = 'paths=source_relative,Mkvstore.proto=kvstore/kvstorepb';
    const outputs = ['go', 'go-grpc'].map((kind) => `--${kind}_out=${options}:${folder}`);
    execFileSync('protoc', ['-I', folder, ...outputs, 'kvstore.proto']);
    return Object.fromEntries(
      FILES.map((file) => [
        `clients/go/kvstore/kvstorepb/${file}`,
        readFileSync(join(folder, file), 'utf8'),
      ]),
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Removes the annotations: only the gateway reads them, and Go would need a package. */
function plainDeclaration(): string {
  return readFileSync(join(ROOT, 'proto/kvstore/v1/kvstore.proto'), 'utf8')
    .replaceAll(/^import "google\/(api\/|protobuf\/descriptor).*\n/gm, '')
    .replace(/(^\/\/.*\n)*^enum Mark [^]*?^extend [^]*?^\}\n/m, '')
    .replaceAll(/ \[\(.*\];$/gm, ';')
    .replaceAll(/\n *option \(google\.api\.http\) = [^]*?\};\n/g, '\n');
}

if (import.meta.main) {
  for (const [path, text] of Object.entries(goStubs())) writeFileSync(join(ROOT, path), text);
}
