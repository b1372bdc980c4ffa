import { KvLogger } from '@kvstore/lifecycle/logs';
import { createRefusalReporter } from './gateway-tls.ts';

test('each warning about a refused connection names its own client', () => {
  const lines: string[] = [];
  const tell = createRefusalReporter(
    new KvLogger('warn', { write: (line) => lines.push(line) }),
    () => undefined,
  );
  for (const [hour, address] of [undefined, '127.0.0.2'].entries()) {
    jest.spyOn(performance, 'now').mockReturnValue(hour * 3_600_000);
    tell({ cause: 'handshake', detail: 'socket hang up', address });
  }
  jest.restoreAllMocks();
  expect(lines).toEqual([
    expect.stringContaining('from an unknown address'),
    expect.stringContaining('from 127.0.0.2'),
  ]);
});
