/** `kvstore operator`: grows, shrinks, repairs and upgrades one cluster in Kubernetes. */
import { prepareProgram } from '@kvstore/lifecycle/entry';

prepareProgram();
await import('./serve.ts');
