import { markCalledByKvstore, programLine } from './program-line.ts';

test('a command line names the program that the user has called', () => {
  const environment = {};
  expect(programLine(environment, 'start')).toBe('npm start');
  expect(programLine(environment, 'cluster')).toBe('npm run cluster');
  expect(programLine(environment, 'cluster', 'stop', 'node-2')).toBe(
    'npm run cluster -- stop node-2',
  );
  markCalledByKvstore(environment);
  expect(programLine(environment, 'start')).toBe('kvstore start');
  expect(programLine(environment, 'cluster', 'stop', 'node-2')).toBe('kvstore cluster stop node-2');
});
