/** Turns events of the archiver into log lines for an operator, once per cause. */
import { type ArchiverEvent, StreamErrorKind } from '@kvstore/event-log';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { assertNever } from '@kvstore/std';

export function logArchiveEvent(log: EventLog, event: ArchiverEvent): void {
  const message = `archive of the log: ${event.kind}`;
  switch (event.kind) {
    case 'unavailable':
      log.event('warn', message, {
        code: event.error,
        cause: event.detail,
        consequence: 'writes continue; the archive catches up when JetStream is available again',
        ...remedyOf(event.error),
      });
      return;
    case 'streams-stay':
      log.event('warn', message, {
        code: event.error,
        cause: event.detail,
        consequence:
          'the archive continues, but older streams are not deleted, and JetStream grows',
        ...(event.error === StreamErrorKind.denied && {
          remedy: `${GIVE_RIGHTS} ${DELETE_RIGHTS}`,
        }),
      });
      return;
    case 'stream-lost':
      log.event('warn', message, {
        code: event.loss,
        epoch: event.epoch,
        consequence: 'writes continue, and the log is archived again in the next epoch',
        remedy: 'none; if it happens again, check what else changes the streams of this cluster',
      });
      return;
    case 'stream-created':
    case 'stream-deleted':
      log.event('info', message, { epoch: event.epoch, stream: event.stream });
      return;
    case 'stream-continued':
      log.event('info', message, { epoch: event.epoch, stream: event.stream, index: event.next });
      return;
    case 'available':
      log.event('info', message);
      return;
    default:
      assertNever(event);
  }
}

export function archiveOutageText({
  error,
}: Extract<ArchiverEvent, { kind: 'unavailable' }>): string {
  const { remedy = 'see the log of this member' } = remedyOf(error);
  return `the log is not being archived in JetStream (${error}). Writes continue. Remedy: ${remedy}`;
}

const GIVE_RIGHTS = "allow this process's NATS user to publish to";
/** NATS accounts from the first release lack these rights. */
const DELETE_RIGHTS = '$JS.API.STREAM.NAMES and $JS.API.STREAM.DELETE.*';

function remedyOf(error: StreamErrorKind): { readonly remedy?: string } {
  switch (error) {
    case StreamErrorKind.refused:
      return {
        remedy: `start every nats-server; if one is out of space, give it disk space and a max_file_store of twice event_log_size, and ${GIVE_RIGHTS} ${DELETE_RIGHTS}`,
      };
    case StreamErrorKind.notEnabled:
      return {
        remedy:
          'enable JetStream; after a full disk it stays off until the nats-server is restarted',
      };
    case StreamErrorKind.timeout:
      return {
        remedy:
          'none while a nats-server is starting; if it persists, restart each nats-server whose disk was full, because its JetStream stays off',
      };
    case StreamErrorKind.key:
      return {
        remedy:
          'give this process that key; if it is gone for good, run kvstore encryption reseal, which begins a new stream',
      };
    case StreamErrorKind.denied:
      return { remedy: `${GIVE_RIGHTS} the subjects listed in deploy/nats/nats.conf` };
    default:
      return {};
  }
}
