/** Runs the operator until a signal ends it. */
import { UsageError } from '@kvstore/config';
import { runMain, Shutdown } from '@kvstore/lifecycle';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { HELP, parseOptions } from './arguments.ts';
import { KubernetesApi } from './kubernetes-api.ts';
import { Operator } from './operator.ts';
import { RemoteStore } from './remote-store.ts';

await runMain(async () => {
  try {
    const options = parseOptions(process.argv.slice(2), process.env);
    if (options === 'help') return void process.stdout.write(HELP);
    const api = new KubernetesApi(options.kubeconfig, options.namespace, process.env);
    const store = await RemoteStore.open(options);
    const log = new KvLogger('info');
    new Shutdown({ log }).listenForSignals();
    await new Operator(options.name, api, store, log).run();
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`kvstore: ${error.message}. Run kvstore operator --help for usage\n`);
    process.exitCode = 2;
  }
});
