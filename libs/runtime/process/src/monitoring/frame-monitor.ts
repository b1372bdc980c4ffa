/** Metrics and log lines about the frames that a process receives. */
import { OtherStoreAlarm } from './other-store-alarm.ts';
import { type RefusedFramesOptions, monitorRefusedFrames } from './refused-frames.ts';
import { type SecondSecretOptions, monitorSecondSecret } from './second-secret.ts';

export type FramesOptions = RefusedFramesOptions & SecondSecretOptions;

export function monitorFrames(options: FramesOptions): void {
  monitorRefusedFrames(options);
  monitorSecondSecret(options);
  // The first call of `forRegistry` registers the alarm's gauge. Do that now, because a Prometheus alert
  // needs the series to exist before the alarm is first raised.
  OtherStoreAlarm.forRegistry(options.metrics, options.log);
}
