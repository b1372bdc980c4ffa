/** Values of 16 MiB through a real cluster, also while its leader dies. */
import { Cluster, eachLayout } from '../support/cluster.ts';
import { largeValue, MIB, sumOf } from '../support/workloads/large-value.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

test.each(eachLayout({ inCi: 'services' }))(
  '%s: a value of 16 MiB comes back byte for byte, across a leader change',
  async (layout) => {
    const cluster = await Cluster.start({
      dataDir: directory.path,
      layout,
      args: ['--no-restart'],
    });
    const leader = await cluster.leader();
    const [http] = cluster.httpWithout(leader);
    const url = (key: string): string => `${http}/api/v1/keys/${key}?timeout=60s`;
    const put = (key: string, value: Buffer): Promise<Response> =>
      fetch(url(key), { method: 'PUT', body: value });
    const read = async (key: string): Promise<string> =>
      sumOf(Buffer.from(await (await fetch(url(key))).arrayBuffer()));

    const values = [16 * MIB, 16 * MIB, 5 * MIB + 3].map((length, i) => largeValue(length, i));
    const [before, during, after] = values as [Buffer, Buffer, Buffer];
    expect((await put('before', before)).status).toBe(201);
    expect(await read('before')).toBe(sumOf(before));

    const written = put('during', during);
    await cluster.kill(leader);
    expect((await written).status).toBe(201);
    expect((await put('after', after)).status).toBe(201);
    await cluster.startAgain(leader);
    for (const [i, key] of ['before', 'during', 'after'].entries()) {
      expect(await read(key)).toBe(sumOf(values[i] as Buffer));
    }
    await cluster.untilEqual();
  },
);
