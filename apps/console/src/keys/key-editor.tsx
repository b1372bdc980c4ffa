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
import { blobOf } from './editable.ts';
import { type KeyProps, readKey, type KeyReadResult, useEditing } from './editing.ts';
import { languageOf } from './formats.ts';
import { History } from './history.tsx';
import { Image } from './image.tsx';
import { stateOf } from './key-state.ts';
import { type Intent, needsTtl, nextState } from './next-state.ts';
import { useSchemaCheck } from './schema-check.ts';
import { Tags } from './tags.tsx';
import { loadEditor } from './value-editor.tsx';
import { syntaxError, ValueField } from './value-field.tsx';
import { fetchVersion } from './versions.ts';
import { WriteQuestion } from './write-question.tsx';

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
    [session.kv],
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

const SAVE = { kind: 'save' } as const;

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
  const [question, setQuestion] = useState<{ readonly text: string; readonly intent: Intent }>();
  // The newest versions of the key, the newest first.
  const [versions, setVersions] = useState<readonly Entry[]>([]);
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
  const isTtlNeeded = needsTtl(conflict?.intent ?? SAVE, editing.current);
  const keepsExpiry = (base?.expiresAt ?? base?.lease) && !isTtlNeeded;
  const withWarning = (text: string): string =>
    editing.hasEdits ? `${text} Your unsaved changes will be lost.` : text;
  const confirmSaveThen = (onConfirm: () => void): void => {
    const ask = (text: string): void => setConfirmation({ answer: 'save', text, onConfirm });
    if (isNewAndEmpty) ask(`Create the key ${place.key} with an empty value?`);
    // With a schema there is no point in asking, because the store rejects the value itself.
    else if (syntaxProblem === undefined || hasSchema) onConfirm();
    else ask(`${syntaxProblem}. Save it anyway?`);
  };
  const isSaveRefused = conflict?.intent.kind === 'save';
  const save = (): void => confirmSaveThen(() => editing.request(SAVE));
  const overwrite = (): void => {
    const onConfirm = editing.overwrite;
    if (isSaveRefused) confirmSaveThen(onConfirm);
    else if (!editing.hasEdits) onConfirm();
    else setConfirmation({ answer: 'overwrite', text: withWarning('Overwrite it?'), onConfirm });
  };
  const replaceWithFile = ([file]: readonly File[]): void =>
    file &&
    action.run(async () => {
      const intent = { kind: 'upload', file, text: await utf8Of(file) } as const;
      setQuestion({ text: `Replace the value with ${file.name}?`, intent });
    });
  const restore = ({ revision }: Entry): void =>
    action.run(async () => {
      const kv = session.kv.namespace(place.namespace);
      const version = await fetchVersion(kv, place.key, revision);
      if (version === undefined) throw new Error(`The key did not exist at revision ${revision}.`);
      const intent = { kind: 'restore', version } as const;
      setQuestion({ text: `Write revision ${revision} as a new version?`, intent });
    });
  const remove = (): void =>
    setConfirmation({
      answer: 'delete',
      text: withWarning(`Delete the key ${place.key}?`),
      onConfirm: () => editing.request({ kind: 'remove' }),
    });
  // Until a value is typed, the main action of a removed key is to bring back its last version.
  const lastVersion = isNewAndEmpty && !conflict ? versions.find((it) => !it.removed) : undefined;
  if (editing.readError !== undefined) {
    return (
      <>
        <p role="status">{action.notice} The key could not be read afterwards.</p>
        <ErrorNotice of={action.error ?? editing.readError} />
        <button onClick={editing.reload}>Retry</button>
      </>
    );
  }
  return (
    <>
      <p class="faint facts-line">
        {entry ? metadataLine(entry, mayWrite) : absenceLine(versions[0])}
      </p>
      {entry && <Image of={entry} />}
      <Form stacked onSubmit={() => (lastVersion ? restore(lastVersion) : save())}>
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
            <ConflictNotice conflict={conflict} edit={editing.current} onOverwrite={overwrite} />
          )}
          <div class="row">
            {mayWrite && (
              <button class="primary" disabled={isSaveRefused}>
                {lastVersion ? 'Restore' : 'Save'}
              </button>
            )}
            {mayWrite && lastVersion && (
              <button type="button" onClick={save}>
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
      {question && (
        <WriteQuestion
          title={withWarning(question.text)}
          intent={question.intent}
          edit={editing.current}
          onTtl={(ttl) => edit({ ttl })}
          onConfirm={() => editing.request(question.intent)}
          onClose={() => setQuestion(undefined)}
        />
      )}
      {entry && !conflict && (editing.hasEdits || ttl !== '') && (
        <section aria-label="Unsaved changes">
          <h2>Unsaved changes</h2>
          <Difference from={stateOf(entry)} to={nextState(SAVE, editing.current)} />
        </section>
      )}
      {hasPermission(session.access, 'kvstore:read', place.key) && (
        <History
          key={editing.round}
          session={session}
          place={place}
          onRestore={mayWrite ? restore : undefined}
          onLoaded={setVersions}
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

/** Returns undefined if the file is not UTF-8. */
async function utf8Of(file: File): Promise<string | undefined> {
  const bytes = await file.arrayBuffer();
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

async function download(entry: Entry): Promise<void> {
  saveFile(entry.key, await blobOf(entry));
}
