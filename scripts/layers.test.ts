/** Checks that each layer rule catches a seeded violation. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const root = join(import.meta.dirname, '..');
const SEEDS = {
  'core-is-pure': ['libs/consensus/raft/src/seeded-violation-1.ts', "import 'node:fs';"],
  'no-upward-layer-raft': [
    'libs/consensus/raft/src/seeded-violation-2.ts',
    "import { FrameKind } from '@kvstore/contract';\nexport const seeded = FrameKind;",
  ],
  'no-upward-layer-lsm': [
    'libs/storage/lsm/src/seeded-violation-3.ts',
    "import { EntryKind } from '@kvstore/raft';\nexport const seeded = EntryKind;",
  ],
  'no-upward-layer-disk': [
    'libs/consensus/disk/src/seeded-violation-4.ts',
    "import { MemoryBus } from '@kvstore/bus';\nexport const seeded = MemoryBus;",
  ],
  // The layers alone would allow this import.
  'no-upward-group-platform': [
    'libs/platform/tls/src/seeded-violation-14.ts',
    "import '@kvstore/contract';",
  ],
  'nest-only-above-nest-kit': [
    'libs/storage/replica/src/seeded-violation-5.ts',
    "import { Module } from '@nestjs/common';\nexport const seeded = Module;",
  ],
  'service-knows-no-protocol': [
    'libs/gateway/service/src/seeded-violation-12.ts',
    "import 'node:http';",
  ],
  'http1-is-plain': [
    'libs/gateway/http1/src/seeded-violation-6.ts',
    "import { problemOf } from '@kvstore/nest-kit';\nexport const seeded = problemOf;",
  ],
  'clients-stand-alone': [
    'clients/typescript/src/seeded-violation-11.ts',
    "import { Limits } from '@kvstore/contract';\nexport const seeded = Limits;",
  ],
  'libs-import-no-client': ['libs/backup/src/seeded-violation-33.ts', "import '@kvstore/client';"],
  'no-upward-client-model': [
    'clients/typescript/src/model/seeded-violation-30.ts',
    "import '../http/transport.ts';",
  ],
  'only-sqlite-touches-the-driver': [
    'libs/gateway/nest-kit/src/seeded-violation-7.ts',
    "import Database from 'better-sqlite3';\nexport const seeded = Database;",
  ],
  'testing-stays-in-tests': [
    'libs/messaging/bus/src/seeded-violation-8.ts',
    "import * as testing from '@kvstore/testing';\nexport const seeded = testing;",
  ],
  'no-deep-imports': [
    'libs/consensus/disk/src/seeded-violation-9.ts',
    "import { Proposals } from '../../sequencer/src/proposals/proposals.ts';\nexport const seeded = Proposals;",
  ],
  'apps-know-no-other-app': [
    'apps/storage/src/seeded-violation-10.ts',
    "import * as consensus from '@kvstore/consensus';\nexport const seeded = consensus;",
  ],
  'core-knows-no-feature': [
    'libs/gateway/service/src/seeded-violation-13.ts',
    "import '@kvstore/features/apply';",
  ],
  'apply-is-pure': [
    'libs/features/src/quotas/apply/seeded-violation-15.ts',
    "import '../api/handlers.ts';",
  ],
  'storage-loads-no-api': [
    'apps/storage/src/seeded-violation-16.ts',
    "import '@kvstore/features/api';",
  ],
  'no-upward-layer-features': [
    'libs/features/src/seeded-violation-17.ts',
    "import '@kvstore/nest-kit';",
  ],
  'options-stand-alone': [
    'libs/features/src/seeded-violation/options.ts',
    "import '@kvstore/contract';",
  ],
  'features-meet-at-an-index': [
    'libs/features/src/sinks/api/seeded-violation-30.ts',
    "import '../../feed/apply/hold-name.ts';",
  ],
  'no-upward-feature-indexes': [
    'libs/features/src/indexes/api/seeded-violation-31.ts',
    "import '../../regions/apply/index.ts';",
  ],
  'unlisted-feature-stands-alone': [
    'libs/features/src/series/api/seeded-violation-32.ts',
    "import '../../feed/apply/index.ts';",
  ],
} as const;

interface Report {
  readonly summary: {
    readonly violations: readonly {
      readonly from: string;
      readonly rule: { readonly name: string };
    }[];
  };
}

/** The rules that each file breaks by its own imports, as the check command would find them. */
function rulesBroken(files: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const { stdout } = spawnSync(
    join(root, 'node_modules/.bin/depcruise'),
    ['--config', '.dependency-cruiser.cjs', '--output-type', 'json', '--max-depth', '1', ...files],
    { cwd: root, encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 },
  );
  const { violations } = (JSON.parse(stdout) as Report).summary;
  const by = (file: string): string[] =>
    violations.filter(({ from }) => from === file).map(({ rule }) => rule.name);
  return new Map(files.map((file) => [file, by(file)]));
}

describe('the layer rules', () => {
  let broken: ReadonlyMap<string, readonly string[]>;

  beforeAll(() => {
    const paths = Object.values(SEEDS).map(([file]) => join(root, file));
    for (const [file, source] of Object.values(SEEDS)) {
      mkdirSync(dirname(join(root, file)), { recursive: true });
      writeFileSync(join(root, file), `${source}\n`);
    }
    try {
      broken = rulesBroken(Object.values(SEEDS).map(([file]) => file));
    } finally {
      for (const path of paths) rmSync(path);
      rmSync(join(root, 'libs/features/src/seeded-violation'), { recursive: true });
    }
  });

  test.each(Object.entries(SEEDS))('%s catches a seeded violation', (rule, [file]) => {
    expect(broken.get(file)).toContain(rule);
  });
});
