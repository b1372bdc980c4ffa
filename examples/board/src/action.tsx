/** Forms, and the errors of what they do. */
import { type ReactNode, useState } from 'react';

/** Returns a function that follows a request, and an element with the error of the last one. */
export function useAction(): [(request: Promise<unknown>) => void, ReactNode] {
  const [message, setMessage] = useState('');
  function follow(request: Promise<unknown>): void {
    setMessage('');
    request.catch((error: Error) => setMessage(error.message));
  }
  return [follow, message && <p role="alert">{message}</p>];
}

interface FormProps {
  readonly onSubmit: (fields: Record<string, string>) => Promise<unknown>;
  readonly children: ReactNode;
}

/** Keeps its input until the request has succeeded. */
export function Form({ onSubmit, children }: FormProps) {
  const [follow, problem] = useAction();
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        const form = event.currentTarget;
        const fields = Object.fromEntries(new FormData(form)) as Record<string, string>;
        follow(onSubmit(fields).then(() => form.reset()));
      }}
    >
      {children}
      {problem}
    </form>
  );
}
