/** A button of a table row that opens a form in a dialog. The input lasts as long as the dialog. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { ActionOutcome, FormDialog } from '../parts/controls.tsx';
import { useAction } from '../parts/hooks.ts';
import type { Fields } from '../parts/links.ts';

interface DialogProps {
  readonly title: string;
  /** If this rejects, the dialog stays open and shows the error. */
  readonly onSave: (fields: Fields) => Promise<void>;
  readonly children: ComponentChildren;
}

interface EditButtonProps extends DialogProps {
  readonly label: string;
  /** The name of the row, for screen readers. */
  readonly of: string;
}

export function EditButton({ label, of, ...dialog }: EditButtonProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" aria-label={`${label} ${of}`} onClick={() => setOpen(true)}>
        {label}
      </button>
      {isOpen && <Dialog {...dialog} onClose={() => setOpen(false)} />}
    </>
  );
}

function Dialog({ onClose, ...props }: DialogProps & { readonly onClose: () => void }) {
  // A reload of the table must not change what the input is compared with.
  const [{ title, onSave, children }] = useState(props);
  const action = useAction();
  return (
    <FormDialog
      title={title}
      submitLabel="Save"
      onSubmit={(fields) => action.run(() => onSave(fields).then(onClose))}
      onClose={onClose}
    >
      {children}
      <ActionOutcome of={action} />
    </FormDialog>
  );
}
