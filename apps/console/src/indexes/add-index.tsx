/**
 * The dialog that adds an index. If the store rejects the index, the dialog stays open and keeps
 * the input.
 */
import { useState } from 'preact/hooks';
import { ActionOutcome, Checkbox, Field, FormDialog, Select } from '../parts/controls.tsx';
import { useAction } from '../parts/hooks.ts';
import type { Fields } from '../parts/links.ts';
import { defaultKeyRange } from '../permissions.ts';
import type { Session } from '../session.ts';
import { VALUE_NAMES } from './search.ts';

/** The field types, as pairs of the API's type prefix and a label. */
const TYPES = [
  ['', 'text'],
  ['nocase:', 'text, any case'],
  ['number:', 'number'],
  ['boolean:', 'boolean'],
  ['each:', 'array of text'],
  ['each:nocase:', 'array of text, any case'],
  ['each:number:', 'array of numbers'],
  ['tag:', 'tag'],
  ['create_revision', 'order of creation'],
] as const;

export function AddIndex({
  session: { kv, access },
  onAdded,
  onClose,
}: {
  session: Session;
  onAdded: (notice: string) => void;
  onClose: () => void;
}) {
  // The form starts with the user's first namespace, and the shortest prefix that the user may
  // list.
  const defaultRange = defaultKeyRange(access);
  // One number for each field in the form. `VALUE_NAMES.length` is the most fields that an index
  // can have.
  const [fieldNumbers, setFieldNumbers] = useState([1]);
  const action = useAction();
  const add = async (form: Fields): Promise<void> => {
    const { namespace = '', name = '', prefix = '', unique } = form;
    const fields = fieldNumbers.map((n) => fieldOf(form[`type${n}`], form[`field${n}`]));
    await kv.call('IndexAdd', { namespace, name, prefix, fields, unique: unique !== undefined });
    onAdded(`The index ${name} was added.`);
    onClose();
  };
  return (
    <FormDialog
      title="New index"
      submitLabel="Add index"
      onSubmit={(form) => action.run(() => add(form))}
      onClose={onClose}
    >
      <Field label="Name" name="name" required />
      <div class="row">
        <Field label="Namespace" name="namespace" defaultValue={defaultRange.namespace} required />
        <Field label="Key prefix" name="prefix" defaultValue={defaultRange.prefix} />
      </div>
      {fieldNumbers.map((n) => (
        <div class="row" key={n}>
          <Field label={`Field ${n}`} name={`field${n}`} />
          <Select label={`Type of field ${n}`} name={`type${n}`} choices={TYPES} />
        </div>
      ))}
      <small class="faint">
        A field is a JSON pointer such as <code>/address/city</code>, or the name of a tag. Leave it
        empty for the order of creation.
      </small>
      <div class="row">
        {fieldNumbers.length < VALUE_NAMES.length && (
          <button
            type="button"
            onClick={() => setFieldNumbers([...fieldNumbers, fieldNumbers.length + 1])}
          >
            Add a field
          </button>
        )}
        {fieldNumbers.length > 1 && (
          <button type="button" onClick={() => setFieldNumbers(fieldNumbers.slice(0, -1))}>
            Drop the last field
          </button>
        )}
      </div>
      <Checkbox label="Unique: refuse a second key with the same values" name="unique" />
      <ActionOutcome of={action} />
    </FormDialog>
  );
}

function fieldOf(type = '', path = ''): string {
  if (type === 'create_revision') {
    if (path === '') return type;
    throw new Error('The order of creation has no path: leave its field empty.');
  }
  if (path === '') throw new Error('Fill in each field, or drop it.');
  if (type === 'tag:' || path.startsWith('/')) return type + path;
  throw new Error(`A JSON pointer must start with a slash: use /${path}.`);
}
