import { VALIDATION_TIMED_OUT, Validator } from './validator.ts';

const schema = { schema: JSON.stringify({ pattern: '^(a+)+$' }), dialect: 1 } as const;
const ENDLESS = `${'a'.repeat(60)}!`;

const validator = new Validator();
afterAll(() => validator.close());

function validate(flow: string, text: string, endMs = Infinity) {
  return validator.validate({
    schema,
    value: Buffer.from(JSON.stringify(text)),
    deadlineMs: endMs,
    flow,
  });
}

test('a flood of slow values moves only its sender to the slow thread', async () => {
  const flood = Array.from({ length: 3 }, () => validate('one', ENDLESS));
  const [own, good, bad] = [validate('one', 'a'), validate('two', 'a'), validate('two', 'b')];
  expect([await good, await bad]).toEqual([
    { now: undefined },
    { now: { pointer: '', detail: 'the value must match pattern "^(a+)+$"' } },
  ]);
  const stages = await Promise.all([...flood, own]);
  expect(stages.map((stage) => Object.keys(stage).join())).toEqual([
    'later',
    'later',
    'later',
    'later',
  ]);
});

test('a value whose request has timed out is dropped', async () => {
  expect(await validate('three', ENDLESS, performance.now())).toEqual({
    now: VALIDATION_TIMED_OUT,
  });
});
