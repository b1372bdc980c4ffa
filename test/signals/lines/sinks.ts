import { eventually } from '@kvstore/testing';
import type { Target } from '../../faults/fault.ts';
import { send } from '../../faults/inject/requests.ts';
import { linesOf, type Subject } from '../line.ts';
import { alert, commandPrints, problem } from '../signals.ts';

export function addSink(target: Target): Promise<void> {
  const add = () => send(target, 'PUT', 'admin/sinks/search', '{"destination":"receiver"}');
  return eventually('the sink exists', async () => (await add()).ok);
}

const signals = [commandPrints('sink list', 'failing'), problem('sink'), alert('SinkFails')];

function receiverLines(name: string, dependency: string, another: string) {
  return linesOf(name, { dependency, prepare: addSink, signals, withinSeconds: 10 }, [
    { kind: 'hangs', example: 'no answer', withinSeconds: 20 },
    { kind: 'missing', example: 'connections are closed' },
    { kind: 'replaced', example: another },
    { kind: 'clock', example: 'the store is 30 days ahead', isHarmless: true },
  ]);
}

export const sinks: Subject = {
  title: 'Sinks',
  remarks:
    'The console shows the same state. A fault of a receiver shows only when there is a change for it. Another receiver that acknowledges the events [is a gap](sink-rules.md#a-receiver-that-loses-events), but a webhook must send `KV-Receiver-Id` for that. Kafka is tested with the mock cluster of librdkafka.',
  lines: [
    ...receiverLines('receiver', 'a webhook', 'a server of another authority'),
    ...receiverLines('jetstream', 'JetStream', 'a server without JetStream'),
    ...receiverLines('kafka', 'Kafka', 'a broker with other credentials'),
  ],
};
