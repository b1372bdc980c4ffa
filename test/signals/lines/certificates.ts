import { ONE_NODE } from '../../faults/flags.ts';
import { linesOf, type Signal, type Subject } from '../line.ts';
import { alert, check, commandPrints, consoleNotice, problem } from '../signals.ts';
import { addSink } from './sinks.ts';

function reporting(text: string): readonly Signal[] {
  return [problem('tls', text), check('tls', undefined, text), alert('CertificateUnusable')];
}

const filesOf = (section: string) => ({
  dependency: `the files of \`${section}\``,
  signals: reporting(`the files of ${section} cannot be used`),
  withinSeconds: 10,
});
const HANGS = { kind: 'hangs', example: 'a read never ends' } as const;
const EXPIRED = {
  kind: 'replaced',
  example: 'an expired certificate',
  signals: reporting('the new certificate expired'),
} as const;

export const certificates: Subject = {
  title: 'Certificates',
  remarks:
    'The files of [other outgoing connections](security-rules.md#expiry) have the same signals as those of a sink.',
  lines: [
    ...linesOf('tls', filesOf('tls'), [
      HANGS,
      { kind: 'missing', example: 'the certificate is deleted' },
      EXPIRED,
      {
        kind: 'replaced',
        example: 'the certificate of another machine',
        fault: 'tls-of-another-machine',
        signals: [
          check('tls', undefined, 'no longer names'),
          consoleNotice('no longer names'),
          alert('CertificateUnusable'),
        ],
      },
      {
        kind: 'clock',
        example: '400 days ahead',
        signals: reporting('certificate of tls expired'),
      },
    ]),
    ...linesOf('nats-tls', filesOf('nats_tls'), [
      HANGS,
      { kind: 'missing', example: 'the authority is deleted' },
      EXPIRED,
      {
        kind: 'replaced',
        example: 'a new authority, without NATS',
        fault: 'nats-tls-other-authority',
      },
      {
        kind: 'clock',
        example: '30 days behind',
        signals: reporting('of nats_tls is not valid before'),
      },
    ]),
    ...linesOf(
      'sink-ca',
      { ...filesOf('…'), dependency: 'the `ca_file` of a sink', prepare: addSink },
      [HANGS, { kind: 'missing', example: 'deleted' }],
    ),
    {
      dependency: 'the certificate of a webhook',
      kind: 'clock',
      example: 'the store is 400 days ahead',
      fault: 'receiver-certificate-clock',
      clusters: [ONE_NODE],
      prepare: addSink,
      signals: [commandPrints('sink list', 'certificate has expired'), alert('SinkFails')],
      withinSeconds: 10,
    },
    {
      dependency: 'the certificate of a nats-server',
      kind: 'replaced',
      example: 'one that expires in five days',
      fault: 'old-nats-certificate',
      clusters: [[...ONE_NODE, '--nats', '1', '--tls']],
      signals: [
        problem('tls', 'the certificate of the nats-server at … expires on'),
        alert('CertificateEnds'),
      ],
      withinSeconds: 15,
    },
  ],
};
