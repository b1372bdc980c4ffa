import { parsePerfStat } from './system-calls.ts';
import { breakDown, growth, type Thread, totalOf } from './threads.ts';

function thread(process: string, tid: number, name: string, cpuMicros: number): Thread {
  return { process, tid, name, cpuMicros, wakeUps: 0 };
}

test('a share is the mean over the processes of a role, and the total covers all processes', () => {
  const before = [thread('a', 1, 'main', 100), thread('b', 2, 'main', 100)];
  const after = [
    thread('a', 1, 'main', 700),
    thread('b', 2, 'main', 200),
    thread('c', 3, 'main', 300),
    thread('a', 4, 'thread pool', 10),
    thread('a', 5, 'thread pool', 30),
  ];
  const roles = new Map(Object.entries({ a: 'leader', b: 'follower', c: 'follower' }));
  const breakdown = breakDown(growth(before, after, 'cpuMicros'), after, roles, 10);
  expect(breakdown).toEqual([
    { role: 'leader', thread: 'main', processes: 1, perRequest: 60 },
    { role: 'leader', thread: 'thread pool', processes: 1, perRequest: 4 },
    { role: 'follower', thread: 'main', processes: 2, perRequest: 20 },
  ]);
  expect(totalOf(breakdown)).toBe(104);
});

test('system calls are read by thread id, also of threads with a hyphen in their name', () => {
  const output = `MainThread-41;1200;;raw_syscalls:sys_enter;9000;100.00;;
libuv-worker-45;7;;raw_syscalls:sys_enter;300;100.00;;
SignalInspector-43;<not counted>;;raw_syscalls:sys_enter;0;100.00;;
`;
  expect(Object.fromEntries(parsePerfStat(output))).toEqual({ 41: 1200, 45: 7 });
});
