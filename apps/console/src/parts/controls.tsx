/** UI controls shared by all views. They use native HTML elements, so they work with a keyboard. */
import { KvError } from '@kvstore/client';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { splitAtCommands } from './format.ts';
import type { Action } from './hooks.ts';

/** Shows a message of the store, with its commands as code. */
export function Message({ text }: { text: string }) {
  return <>{splitAtCommands(text).map((part, i) => (i % 2 === 1 ? <code>{part}</code> : part))}</>;
}

export function Notice({
  level,
  about,
  text,
}: {
  level: string;
  about?: string | undefined;
  text: string;
}) {
  return (
    <p class={`notice ${level}`}>
      {about && <b>{about}: </b>}
      <Message text={text} />
    </p>
  );
}

export function ErrorNotice({ of }: { of: unknown }) {
  if (of === undefined) return null;
  return (
    <p role="alert" class="notice critical">
      <Message text={of instanceof Error ? of.message : 'Something went wrong.'} />{' '}
      {KvError.is(of) && <code>{of.code}</code>}
    </p>
  );
}

/** Shows an action's notice, and its error if it failed. */
export function ActionOutcome({ of }: { of: Action }) {
  return (
    <>
      <p role="status">{of.notice}</p>
      <ErrorNotice of={of.error} />
    </>
  );
}

export function Badge({ level, children }: { level: string; children: ComponentChildren }) {
  return <span class={`badge ${level}`}>{children}</span>;
}

interface FormProps {
  /**
   * A form that saves something calls `clear` once it has succeeded, so that no input is carried
   * over into the next save.
   */
  readonly onSubmit: (fields: Readonly<Record<string, string>>, clear: () => void) => void;
  readonly stacked?: boolean;
  readonly children: ComponentChildren;
}

export function Form({ onSubmit, stacked, children }: FormProps) {
  return (
    <form
      class={stacked ? 'stacked' : 'row'}
      onSubmit={(event) => {
        event.preventDefault();
        const form = event.currentTarget;
        const fields = Object.fromEntries(new FormData(form)) as Record<string, string>;
        onSubmit(fields, () => form.reset());
      }}
    >
      {children}
    </form>
  );
}

interface FieldProps {
  readonly label: string;
  readonly name: string;
  readonly type?: 'password' | 'number' | 'datetime-local';
  readonly step?: number;
  readonly value?: string;
  readonly onText?: (text: string) => void;
  readonly defaultValue?: string;
  readonly placeholder?: string;
  readonly autocomplete?: 'username' | 'new-password';
  readonly required?: boolean;
  readonly disabled?: boolean;
  readonly choices?: readonly string[] | undefined;
}

export function Field({ label, choices, onText, ...input }: FieldProps) {
  const datalistId = choices && `${input.name}-choices`;
  const inputAttributes: object = { ...input, list: datalistId };
  return (
    <label>
      {label}
      <input
        autocomplete="off"
        spellcheck={false}
        {...inputAttributes}
        onInput={({ currentTarget }) => onText?.(currentTarget.value)}
      />
      {choices && (
        <datalist id={datalistId}>
          {choices.map((each) => (
            <option value={each} />
          ))}
        </datalist>
      )}
    </label>
  );
}

export function Checkbox({
  label,
  name,
  isChecked = false,
  required = false,
}: {
  label: string;
  name: string;
  isChecked?: boolean;
  required?: boolean;
}) {
  return (
    <label class="check">
      {label}
      <input type="checkbox" name={name} defaultChecked={isChecked} required={required} />
    </label>
  );
}

interface SelectProps {
  readonly label: string;
  readonly name: string;
  readonly choices: readonly (readonly [value: string, title: string])[];
  readonly chosen?: string;
  readonly onChoice?: (value: string) => void;
}

/**
 * A drop-down list. `chosen` is applied only at first and when it changes, so that other renders
 * keep the user's selection.
 */
export function Select({ label, name, choices, chosen, onChoice }: SelectProps) {
  const select = useRef<HTMLSelectElement>(null);
  useLayoutEffect(() => {
    if (select.current && chosen !== undefined) select.current.value = chosen;
  }, [chosen]);
  return (
    <label class="choice">
      {label}
      <select
        ref={select}
        name={name}
        onChange={({ currentTarget }) => onChoice?.(currentTarget.value)}
      >
        {choices.map(([value, title]) => (
          <option key={value} value={value}>
            {title}
          </option>
        ))}
      </select>
    </label>
  );
}

interface FileButtonProps {
  readonly label: string;
  readonly multiple?: boolean;
  readonly onFiles: (files: readonly File[]) => void;
}

export function FileButton({ label, multiple = false, onFiles }: FileButtonProps) {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <button type="button" onClick={() => input.current?.click()}>
        {label}
      </button>
      <input
        ref={input}
        type="file"
        hidden
        multiple={multiple}
        onChange={({ currentTarget }) => {
          onFiles([...(currentTarget.files ?? [])]);
          // Reset the input, so that the same file can be chosen again.
          currentTarget.value = '';
        }}
      />
    </>
  );
}

interface ModalProps {
  readonly title: string;
  /** Undefined while the dialog has to stay open, because it waits for a result. */
  readonly onClose: (() => void) | undefined;
  readonly children: ComponentChildren;
}

/** A dialog that is open as long as it is rendered. */
export function Modal({ title, onClose, children }: ModalProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current as HTMLDialogElement;
    element.showModal();
    const input = element.querySelector('input');
    // Put the caret at the end of any prefilled text.
    input?.setSelectionRange(input.value.length, input.value.length);
    // Closing returns the focus to where it was.
    return () => element.close();
  }, []);
  return (
    <dialog
      ref={dialog}
      aria-label={title}
      onCancel={onClose}
      // A page cannot prevent every Escape from closing a dialog.
      onClose={({ currentTarget }) => currentTarget.isConnected && currentTarget.showModal()}
    >
      <p>{title}</p>
      {children}
    </dialog>
  );
}

interface FormDialogProps extends Pick<FormProps, 'onSubmit' | 'children'> {
  readonly title: string;
  readonly submitLabel: string;
  /** Whether submitting destroys something. Cancel then has the focus. */
  readonly isDangerous?: boolean;
  readonly onClose: () => void;
}

export function FormDialog(props: FormDialogProps) {
  const { title, submitLabel, isDangerous = false, onSubmit, onClose, children } = props;
  return (
    <Modal title={title} onClose={onClose}>
      <Form stacked onSubmit={onSubmit}>
        {children}
        <div class="row">
          <button type="button" autofocus={isDangerous} onClick={onClose}>
            Cancel
          </button>
          <button class={isDangerous ? 'danger' : 'primary'}>{submitLabel}</button>
        </div>
      </Form>
    </Modal>
  );
}

interface QuestionProps {
  readonly text: string;
  /** The verb on the confirmation button, such as `delete` in "Yes, delete". */
  readonly answer: string;
  readonly onConfirm: () => void;
  readonly onClose: () => void;
}

export function ConfirmDialog({ text, answer, onConfirm, onClose }: QuestionProps) {
  return (
    <Modal title={text} onClose={onClose}>
      <p class="row">
        <button type="button" onClick={onClose}>
          Cancel
        </button>
        <button
          type="button"
          class="danger"
          onClick={() => {
            onClose();
            onConfirm();
          }}
        >
          Yes, {answer}
        </button>
      </p>
    </Modal>
  );
}

interface ConfirmProps {
  readonly label: string;
  /** The name of the affected item, which lets a screen reader distinguish the buttons of a table. */
  readonly of?: string;
  readonly question: string;
  readonly onConfirm: () => void;
}

/** A button that asks for confirmation before an irreversible action. */
export function ConfirmButton({ label, of, question, onConfirm }: ConfirmProps) {
  const [isAsking, setAsking] = useState(false);
  return (
    <>
      <button
        type="button"
        class="destructive"
        aria-label={of && `${label} ${of}`}
        onClick={() => setAsking(true)}
      >
        {label}
      </button>
      {isAsking && (
        <ConfirmDialog
          text={question}
          answer={label.toLowerCase()}
          onConfirm={onConfirm}
          onClose={() => setAsking(false)}
        />
      )}
    </>
  );
}

type Column<Row> = readonly [title: string, cell: (row: Row) => ComponentChildren];

export interface TableProps<Row> {
  readonly title: string;
  readonly rows: readonly Row[] | undefined;
  readonly idOf: (row: Row) => string | number | undefined;
  /**
   * A column title that begins with `#` marks a numeric column. The `Actions` column stays in view
   * beside wide rows. A `false` element is skipped, which allows conditional columns.
   */
  readonly columns: readonly (Column<Row> | false)[];
  /** The content to show if there are no rows. */
  readonly empty?: ComponentChildren;
  /**
   * Whether the last refresh failed. Stale rows lose their colours, so that outdated data does not
   * look healthy.
   */
  readonly isStale?: boolean;
  /** Whether rows wrap onto several lines on a phone, instead of scrolling sideways. */
  readonly wraps?: boolean;
  /** Controls between the title and the rows. */
  readonly children?: ComponentChildren;
}

export function Table<Row>({
  title,
  rows,
  idOf,
  columns,
  empty,
  isStale,
  wraps,
  children,
}: TableProps<Row>) {
  const visibleColumns = columns.filter((each) => each !== false);
  const classOf = (name: string) => {
    if (name === 'Actions') return 'actions';
    return name.startsWith('#') ? 'number' : undefined;
  };
  return (
    <section aria-label={title} class={isStale ? 'stale' : undefined}>
      <h2>{title}</h2>
      {children}
      {rows?.length === 0 && <p class="faint">{empty}</p>}
      {rows !== undefined && rows.length > 0 && (
        <div class="scrolls">
          <table class={wraps ? 'wraps' : undefined}>
            <thead>
              <tr>
                {visibleColumns.map(([name]) => (
                  <th class={classOf(name)}>{name.replace('#', '')}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map((row) => (
                <tr key={idOf(row)}>
                  {visibleColumns.map(([name, cell]) => (
                    <td class={classOf(name)} data-title={name.replace('#', '')}>
                      {cell(row) ?? '–'}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}
