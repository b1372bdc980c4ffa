import { DiskError } from '@kvstore/std';
import { StartError } from '@kvstore/lifecycle';
import { stopOn } from './stop-on.ts';

test.each([
  [new StartError('DATA_DIR_DAMAGED', 'an old copy', 'Start it again.'), 'an old copy', true],
  [new DiskError('DISK_FULL', '/data/x: no space left'), '/data/x: no space left', true],
  [new TypeError('a bug'), 'the process is stopping because of a fatal error', false],
])('%s is reported in one line, with a remedy where there is one', (error, line, isKnown) => {
  const exit = jest.spyOn(process, 'exit').mockReturnValue(undefined as never);
  const event = jest.fn();
  stopOn({ event })(error);
  const fields = isKnown
    ? { code: expect.any(String), remedy: expect.any(String) }
    : { err: error };
  expect(event.mock.calls).toEqual([['fatal', line, fields]]);
  expect(exit).toHaveBeenCalledWith(1);
  exit.mockRestore();
});
