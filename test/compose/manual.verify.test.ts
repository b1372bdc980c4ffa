/** The Compose commands of the README and the tutorial, word for word: with the default project, image tag and ports. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/member.ts';
import { blocksOf, codeOf } from '../support/quick-start.ts';
import { ENGINE_TEST_MS, until, usePrivateEngine } from './engine.ts';
import { KEYS, Project } from './project.ts';

const TUTORIAL = 'docs/start/tutorial.md';

const engine = usePrivateEngine();
let project: Project;

beforeAll(() => {
  project = Project.withDefaultNames(engine);
});
afterAll(() => project?.remove(), ENGINE_TEST_MS);

test(
  'the tutorial starts a cluster that serves its page, also while a node is stopped',
  async () => {
    // The project stands in for the clone, which would lack uncommitted changes.
    await project.shell(codeOf(TUTORIAL, 'Start the cluster', 'sh').replace(/^git clone.*/, ''));
    expect(await project.follow(TUTORIAL, 'Write a post')).toMatch(
      /"state":"ready".*\nAda: Hello\n$/s,
    );
    const fromPage = await project.request(
      KEYS,
      '--include',
      '-H',
      'origin: http://127.0.0.1:3000',
    );
    expect(fromPage.body).toMatch(/access-control-allow-origin: http:\/\/127.0.0.1:3000/i);

    const blocks = blocksOf(readFileSync(join(root, TUTORIAL), 'utf8'));
    const [stop, start] = blocks.filter(({ heading }) => heading === 'Stop a node');
    await project.shell(stop!.code);
    await project.put('posts/second', 'Grace: Hi');
    await project.shell(start!.code);
    await until('node-1 is back', async () => {
      return (await project.containers())['consensus-1']?.Health === 'healthy';
    });
    await project.compose('stop', 'consensus-2', 'storage-2');
    await project.put('posts/third', 'Grace: Hi again');
  },
  ENGINE_TEST_MS,
);

test(
  "the README's requests succeed",
  async () => {
    const answers = await project.follow('README.md', 'Try it');
    expect(answers).not.toContain('"error"');
    expect([await project.get('greeting'), await project.get('owners')]).toEqual([
      'hello again',
      '1',
    ]);
  },
  ENGINE_TEST_MS,
);
