/**
 * lifecycle: how a process starts and stops. Provides one-line startup errors with a remedy,
 * orderly shutdown, the system clocks and GC control.
 */
export type { RequireCloneable } from './cloneable.ts';
export { collectConcurrently, collectNow, shrinkAfterStart } from './collect-garbage.ts';
export { GatewayThread, linkThreads } from './gateway-thread.ts';
export type { ThreadChannel, ThreadLinks, ThreadTopic } from './gateway-thread.ts';
export { Shutdown } from './shutdown.ts';
export { disarmUserSignals, onReopenSignal, stopSignals } from './signals.ts';
export { StartError, asStartError, listenError, runMain } from './start-error.ts';
export type { StartErrorCode } from './start-error.ts';
export { errorCode } from './system-error.ts';
export { sharedClock, systemClock, systemTimers } from './system-time.ts';
export {
  LOG_ROTATION,
  logSize,
  OWN_LOG_VARIABLE,
  rotateByRename,
  rotateOwnLog,
} from './logs/log-rotation.ts';
