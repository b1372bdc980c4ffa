/**
 * Changes a whole folder in one revision: plan the difference, show it, and commit it. The command
 * line and the console share this. It is not part of the published client.
 */
export { folderPrefix, type Layer, requireSettings, settingsOf } from '../model/folder.ts';
export { commitPlan } from './commit.ts';
export { type Content, loadContent } from './content.ts';
export { checkDeletedPrefix, checkGrantedPrefix, checkReplacedPrefix } from './folder-name.ts';
export {
  type FolderChange,
  type FolderPlan,
  planFolder,
  type PlanOptions,
  type Risk,
  type WantedKey,
} from './plan.ts';
export { planCopy, planRevert } from './sources.ts';
export { StoreClock } from './store-clock.ts';
