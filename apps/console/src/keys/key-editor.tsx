/** The editor of one key: shows and changes its value, content type, TTL and tags, and shows its history. */
import type { Entry } from '@kvstore/client';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { EditorModule } from '../editor/main.ts';
import {
  ConfirmButton,
  Field,
  FileButton,
  Form,
  ActionOutcome,
  ErrorNotice,
  ConfirmDialog,
} from '../parts/controls.tsx';
import { formatBytes, formatTime } from '../parts/format.ts';
import { useLoaded } from '../parts/hooks.ts';
import { saveFile } from '../parts/save-file.ts';
import { hasPermission, mayCreate } from '../permissions.ts';
import { ConflictNotice } from './conflict-notice.tsx';
import { Difference } from './difference.tsx';
import { useDrafts } from './drafts.ts';
import { blobOf, needsTtl } from './editable.ts';
import { type KeyProps, readKey, type KeyReadResult, useEditing } from './editing.ts';
import { languageOf } from './formats.ts';
import { History } from './history.tsx';
import { Image } from './image.tsx';
import { useSchemaCheck } from './schema-check.ts';
import { Tags } from './tags.tsx';
import { loadEditor } from './value-editor.tsx';
import { syntaxError, ValueField } from './value-field.tsx';

export function KeyEditor(props: KeyProps) {
  const { session, place } = props;
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), []);
  // A draft holds unsaved edits of the key that `place` names. If there is one, editing resumes
  // from the entry that the draft was made from, and the key is not read again.
  const draft = useDrafts(session).get(place);
  const {
    value: loaded,
    error,
    reload,
  } = useLoaded(
    () =>
      Promise.all([draft ? { entry: draft.openedEntry } : readKey(session, place), loadEditor()]),
    [],
  );
  return (
    <section aria-label="Key">
      <h2 class="key" ref={heading} tabIndex={-1}>
        {place.key}
      </h2>
      <ErrorNotice of={error} />
      {error !== undefined && <button onClick={reload}>Retry</button>}
      {loaded && <Editor {...props} first={loaded[0]} module={loaded[1]} />}
    </section>
  );
}

type Confirmation = Omit<Parameters<typeof ConfirmDialog>[0], 'onClose'>;

/**
 * The form for a loaded key. `first` holds the entry with which editing starts, and `module` is the
 * lazily loaded code editor.
 */
function Editor({
  first,
  module,
  ...props
}: KeyProps & { first: KeyReadResult; module: EditorModule }) {
  const { session, place } = props;
  // The form's state and actions. `editing.round` counts the reloads of the entry. `History` below
  // has it as its `key`, so that the history reloads too.
  const editing = useEditing(props, first);
  // `entry` is the version that the user opened, and `base` is the version that a save would
  // replace. They differ after a conflict with another writer.
  const { entry, base, conflict, editable, fields, isChanged, action, edit } = editing;
  const { text, contentType, ttl, tags } = fields;
  const [confirmation, setConfirmation] = useState<Confirmation>();
  const [newestVersion, setNewestVersion] = useState<Entry>();
  const mayWrite = base
    ? hasPermission(session.access, 'kvstore:write', place.key)
    : mayCreate(session.access, place.key);
  // The stored value as text, or undefined if the value cannot be edited as text.
  const storedAsText = editable.kind === 'text' ? editable : undefined;
  const { hasSchema, violation } = useSchemaCheck(
    props,
    storedAsText && mayWrite ? text : undefined,
  );
  const languageByContent = storedAsText?.isJson ? 'JSON' : undefined;
  const language = hasSchema ? 'JSON' : (languageOf(contentType, place.key) ?? languageByContent);
  // Syntax and schema errors are hidden while a new key's text is still empty.
  const isNewAndEmpty = entry === undefined && text === '';
  const syntaxProblem = useMemo(
    () => storedAsText && syntaxError(module, language, text),
    [language, text],
  );
  // The user must enter a TTL if a save cannot keep the key's expiry, for example because the key
  // has expired since it was opened.
  const isTtlNeeded = needsTtl({ opened: entry, base });
  const keepsExpiry = (base?.expiresAt ?? base?.lease) && !isTtlNeeded;
  const confirmThen = (answer: string, question: string, onConfirm: () => void): void =>
    setConfirmation({
      answer,
      onConfirm,
      text: question + (editing.hasEdits ? ' Your unsaved changes will be lost.' : ''),
    });
  const confirmSyntaxThen = (onConfirm: () => void): void => {
    // With a schema there is no point in asking, because the store rejects the value itself.
    if (syntaxProblem === undefined || hasSchema) onConfirm();
    else setConfirmation({ answer: 'save', text: `${syntaxProblem}. Save it anyway?`, onConfirm });
  };
  const isSaveRefused = conflict?.intent.kind === 'save';
  const save = (): void => confirmSyntaxThen(() => editing.request({ kind: 'save' }));
  const overwrite = (): void =>
    isSaveRefused ? confirmSyntaxThen(editing.overwrite) : editing.overwrite();
  const replaceWithFile = ([file]: readonly File[]): void =>
    file &&
    confirmThen('replace', `Replace the value with ${file.name}?`, () =>
      editing.request({ kind: 'upload', file }),
    );
  const restore = (version: Entry): void =>
    confirmThen('restore', `Write revision ${version.revision} as a new version?`, () =>
      editing.request({ kind: 'restore', version }),
    );
  const remove = (): void =>
    confirmThen('delete', `Delete the key ${place.key}?`, () =>
      editing.request({ kind: 'remove' }),
    );
  return (
    <>
      <p class="faint facts-line">
        {entry ? metadataLine(entry, mayWrite) : absenceLine(newestVersion)}
      </p>
      {entry && <Image of={entry} />}
      <Form stacked onSubmit={save}>
        {editable.kind === 'text' ? (
          <ValueField
            module={module}
            text={text}
            language={language}
            error={isNewAndEmpty ? undefined : syntaxProblem}
            violation={isNewAndEmpty ? undefined : violation}
            notes={[hasSchema && 'has a schema', editable.isOneLine && 'stored on one line']}
            readOnly={!mayWrite || action.isRunning}
            onInput={(text) => edit({ text })}
          />
        ) : (
          <p class="faint">The value cannot be edited as text. {editable.why}</p>
        )}
        {mayWrite && (
          <fieldset class="stacked" disabled={action.isRunning}>
            <div class="row">
              <Field
                label="Content type"
                name="contentType"
                required
                value={contentType}
                onText={(contentType) => edit({ contentType })}
              />
              <Field
                label="Time to live"
                name="ttl"
                placeholder={keepsExpiry ? 'unchanged' : 'none, or 30m'}
                required={isTtlNeeded}
                value={ttl}
                onText={(ttl) => edit({ ttl })}
              />
              <button type="button" onClick={() => edit({ tags: [...tags, ['', '']] })}>
                Add tag
              </button>
            </div>
            <Tags tags={tags} onChange={(tags) => edit({ tags })} />
          </fieldset>
        )}
        <div class="pinned">
          {conflict && (
            <ConflictNotice
              conflict={conflict}
              opened={entry}
              fields={fields}
              onOverwrite={overwrite}
            />
          )}
          <div class="row">
            {mayWrite && (
              <button class="primary" disabled={isSaveRefused}>
                Save
              </button>
            )}
            {isChanged ? (
              <ConfirmButton
                label="Discard"
                question="Discard your changes?"
                onConfirm={editing.reload}
              />
            ) : (
              <button type="button" onClick={editing.reload}>
                Reload
              </button>
            )}
            {entry && (
              <button type="button" onClick={() => action.run(() => download(entry))}>
                Download
              </button>
            )}
            {mayWrite && <FileButton label="Replace with file" onFiles={replaceWithFile} />}
            {mayWrite && (
              <Field
                label="Message"
                name="message"
                placeholder="optional"
                disabled={action.isRunning}
                value={fields.message}
                onText={(message) => edit({ message })}
              />
            )}
            {mayWrite && base && (
              <button type="button" class="destructive apart" onClick={remove}>
                Delete
              </button>
            )}
          </div>
          <ActionOutcome of={action} />
        </div>
      </Form>
      {confirmation && (
        <ConfirmDialog {...confirmation} onClose={() => setConfirmation(undefined)} />
      )}
      {entry && storedAsText && !conflict && text !== storedAsText.text && (
        <section aria-label="Unsaved changes">
          <h2>Unsaved changes</h2>
          <Difference from={storedAsText.text} to={text} />
        </section>
      )}
      {hasPermission(session.access, 'kvstore:read', place.key) && (
        <History
          key={editing.round}
          session={session}
          place={place}
          onRestore={mayWrite ? restore : undefined}
          onLoaded={setNewestVersion}
        />
      )}
    </>
  );
}

/**
 * Summarizes the entry's metadata. With `hasEditFields`, omits the content type and tags, because
 * the form then has fields for them.
 */
function metadataLine(entry: Entry, hasEditFields: boolean): string {
  const { version, revision, size, updatedAt, expiresAt, lease, contentType, tags } = entry;
  return [
    `version ${version}, revision ${revision}`,
    formatBytes(size),
    `written ${formatTime(updatedAt)}`,
    expiresAt && `expires ${formatTime(expiresAt)}`,
    lease && `lease ${lease}`,
    ...(hasEditFields ? [] : [contentType, ...Object.entries(tags).map((tag) => tag.join('='))]),
  ]
    .filter(Boolean)
    .join(' · ');
}

/** Says why the key does not exist, as far as its history knows. */
function absenceLine(newest: Entry | undefined): string {
  if (newest?.removed === undefined) return 'This key does not exist.';
  const verb = newest.removed === 'expire' ? 'expired' : 'was deleted';
  return `This key ${verb} at ${formatTime(newest.updatedAt)}. Its earlier versions are below.`;
}

async function download(entry: Entry): Promise<void> {
  saveFile(entry.key, await blobOf(entry));
}
