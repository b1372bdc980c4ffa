/**
 * The signals that end a cluster: the first begins a graceful stop, a later one kills. One Ctrl-C
 * arrives twice, from the terminal and forwarded by npm, and counts once.
 */
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const SAME_SIGNAL_MS = 500;

export function onStopSignals(begin: () => void, kill: () => void): void {
  let beganAt: number | undefined;
  const onSignal = (): void => {
    if (beganAt === undefined) {
      beganAt = performance.now();
      begin();
    } else if (performance.now() - beganAt > SAME_SIGNAL_MS) kill();
  };
  for (const signal of SIGNALS) process.on(signal, onSignal);
}
