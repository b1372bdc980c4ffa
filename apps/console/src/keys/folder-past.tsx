/**
 * Loads the history and the deleted keys of a folder on first use. They are part of the editor's
 * script, which has its own copy of Preact, so they are rendered as a tree of their own.
 */
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { PastProps } from '../history/past-props.ts';
import { ErrorNotice } from '../parts/controls.tsx';
import { useLoaded } from '../parts/hooks.ts';
import { loadEditor } from './value-editor.tsx';

export function FolderPast(props: PastProps) {
  const host = useRef<HTMLDivElement>(null);
  const { value: module, error } = useLoaded(loadEditor, []);
  useLayoutEffect(() => module?.renderPast(host.current as HTMLElement, props));
  useLayoutEffect(() => {
    const element = host.current as HTMLElement;
    return () => module?.renderPast(element, undefined);
  }, [module]);
  return (
    <>
      <ErrorNotice of={error} />
      <div ref={host} />
    </>
  );
}
