/** `kvstore operator`: grows, shrinks, repairs and upgrades one cluster in Kubernetes. */
import { enableCompileCache } from 'node:module';

enableCompileCache();
await import('./serve.ts');
