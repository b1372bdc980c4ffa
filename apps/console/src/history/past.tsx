/**
 * The root of the views of a folder's past. They are in the editor's script, which has its own copy
 * of every module that it imports. So they must not use the state of a module, such as the drafts.
 */
import { render } from 'preact';
import { DeletedKeys } from './deleted-keys.tsx';
import { FolderHistory } from './folder-history.tsx';
import type { PastProps } from './past-props.ts';

/** Without `props`, removes the view. */
export function renderPast(host: HTMLElement, props: PastProps | undefined): void {
  const View = props?.address.show === 'deleted' ? DeletedKeys : FolderHistory;
  render(props ? <View {...props} /> : null, host);
}
