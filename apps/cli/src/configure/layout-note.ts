/**
 * The note that `kvstore configure` prints about the layout: how to switch the systemd units after
 * a change, or a reminder that the layout is `nodes`.
 */
import type { Layout } from './machines.ts';

const UNITS: Readonly<Record<Layout, string>> = {
  services: 'kvstore@consensus kvstore@storage kvstore@gateway',
  nodes: 'kvstore@node',
};

/** `before` is undefined for a new cluster. */
export function layoutNote(before: Layout | undefined, layout: Layout): string {
  if (before !== undefined && before !== layout) {
    return [
      `The layout was ${before}, and is now ${layout}. Copy the files to all machines. Then run on each machine that has a node, without waiting in between:`,
      `  systemctl disable --now ${UNITS[before]}`,
      `  systemctl restart kvstore-nats && systemctl enable --now ${UNITS[layout]}`,
      '',
    ].join('\n');
  }
  return layout === 'nodes'
    ? 'One process for each node (kvstore@node): --layout services changes that\n'
    : '';
}
