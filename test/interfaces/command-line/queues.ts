/** `kvstore queue`. */
import type { Session } from './session.ts';

export function testQueues({ kv, kvstore }: Session): void {
  const jsonOf = (words: string): unknown[] =>
    kvstore(`${words} -o json`)
      .out.trim()
      .split('\n')
      .map((line) => JSON.parse(line) as unknown);

  test('list has the counts and the age of the oldest job that is due', async () => {
    const dueAt = String(Date.now() - 3 * 3_600_000).padStart(16, '0');
    await kv.put(`queues/mails/waiting/${dueAt}-000000000000/a`, { data: 1, attempts: 0 });
    await kv.queue('mails').add(2);
    await kv.queue('reminders').add(3, { delay: '1h' });
    expect(kvstore('queue list').out).toMatch(
      /^QUEUE +WAITING .* OLDEST_DUE\nmails +2 +0 +0 +0 +0 +3h\nreminders +0 +1 +0 +0 +0\n$/,
    );
    expect(jsonOf('queue list reminders')).toEqual([
      {
        queue: 'reminders',
        waiting: 0,
        delayed: 1,
        running: 0,
        dead: 0,
        workers: 0,
        oldest_due_seconds: 0,
      },
    ]);
  });

  test('list points out a wrong prefix', async () => {
    await kv.queue('mails', { prefix: 'tenants/a/' }).add(1);
    expect(kvstore('queue list --prefix tenants/').notices).toContain('pass it as --prefix');
    expect(kvstore('queue list mails --prefix tenants/a').notices).toContain('has no keys');
  });

  test('dead jobs are listed, retried and discarded', async () => {
    for (const id of ['a', 'b', 'c', 'd'])
      await kv.put(`own/mails/dead/${id}`, { data: { to: id }, attempts: 5, error: 'no mailbox' });
    expect(jsonOf('queue dead mails --prefix own/')[0]).toEqual({
      id: 'a',
      attempts: 5,
      failed_at: expect.any(String),
      error: 'no mailbox',
      data: { to: 'a' },
    });
    expect(kvstore('queue retry mails a x --prefix own/')).toMatchObject({
      code: 3,
      out: 'retried  1\n',
      notices: expect.stringContaining('"x"'),
    });
    for (const words of ['', ' b --all'])
      expect(kvstore(`queue discard mails --prefix own/${words}`).code).toBe(2);
    expect(jsonOf('queue discard mails --all --prefix own/')).toEqual([{ discarded: 3 }]);
    const counts = await kv.queue('mails', { prefix: 'own/' }).counts();
    expect(counts).toEqual({ waiting: 1, delayed: 0, running: 0, dead: 0 });
  });
}
