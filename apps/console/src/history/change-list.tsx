/** Changed keys, each with its difference. Values are read only when a key is expanded. */
import { KvError } from '@kvstore/client';
import { diffLines } from 'diff';
import { useState } from 'preact/hooks';
import { linkTo } from '../keys/address.ts';
import { StateDifference, type States } from '../keys/state-difference.tsx';
import { Badge, ErrorNotice, Field } from '../parts/controls.tsx';
import { formatCount } from '../parts/format.ts';
import { useLoaded } from '../parts/hooks.ts';

export interface ShownChange {
  readonly key: string;
  /** What happens to the key, as a word for the user. */
  readonly verb: string;
  readonly effect: 'create' | 'update' | 'remove';
  readonly read: () => Promise<States>;
}

interface ChangeListProps {
  readonly changes: readonly ShownChange[];
  /** With this, each key has a link to the editor. */
  readonly namespace?: string;
}

const PAGE_KEYS = 50;
const EXPANDED_KEYS = 5;
const LEVELS = { create: 'ok', update: 'warning', remove: 'critical' } as const;

export function ChangeList({ changes, namespace }: ChangeListProps) {
  const [filter, setFilter] = useState('');
  const [shownCount, setShownCount] = useState(PAGE_KEYS);
  const matches = changes.filter(({ key }) => key.includes(filter));
  return (
    <div class="changes">
      {changes.length > PAGE_KEYS && (
        <p class="row">
          <Field label="Filter keys" name="filter" value={filter} onText={setFilter} />
        </p>
      )}
      {matches.slice(0, shownCount).map((change, at) => (
        <Change
          key={change.key}
          change={change}
          link={namespace && linkTo({ namespace, key: change.key })}
          startsExpanded={at < EXPANDED_KEYS}
        />
      ))}
      {matches.length === 0 && filter !== '' && <p class="faint">No keys match the filter.</p>}
      {matches.length > shownCount && (
        <p>
          <button type="button" onClick={() => setShownCount(shownCount + PAGE_KEYS)}>
            More keys
          </button>{' '}
          <span class="faint">
            {formatCount(shownCount)} of {formatCount(matches.length)}
          </span>
        </p>
      )}
    </div>
  );
}

interface ChangeProps {
  readonly change: ShownChange;
  readonly link: string | undefined;
  readonly startsExpanded: boolean;
}

function Change({ change, link, startsExpanded }: ChangeProps) {
  const [isExpanded, setExpanded] = useState(startsExpanded);
  return (
    <details open={isExpanded} onToggle={({ currentTarget }) => setExpanded(currentTarget.open)}>
      <summary>
        <bdi class="key">{change.key}</bdi>{' '}
        <Badge level={LEVELS[change.effect]}>{change.verb}</Badge>{' '}
        {link && (
          <a class="aside" href={link} aria-label={`Open ${change.key}`}>
            Open
          </a>
        )}
      </summary>
      {isExpanded && <KeyDifference change={change} />}
    </details>
  );
}

function KeyDifference({ change }: { change: ShownChange }) {
  const { value, error } = useLoaded(change.read, []);
  if (KvError.is(error, 'REVISION_COMPACTED'))
    return <p class="faint">History no longer has these values.</p>;
  if (error !== undefined) return <ErrorNotice of={error} />;
  if (value === undefined) return <p class="faint">Loading.</p>;
  return <StateDifference {...value} diffLines={diffLines} />;
}
