// By default, SIGUSR1 opens Node.js's debugger, which gives any local user control of the process.
// Scripts that rotate logs send that signal, and kube-apiserver and etcd ignore it.
import { setTimeout } from 'node:timers';

/** A command that ends sooner does not load node:inspector, which takes a millisecond. */
const closeDelayMs = 100;

/** An editor attaches its debugger through a module that it preloads. */
const debuggerFlags = /--inspect(?![-_]p)|--require|--import|(?:^| )-r /;

/** Each of our programs calls this first. A library must not, because the signals are its host's. */
export function ignoreDebugSignal(): void {
  // A listener replaces the default action.
  process.on('SIGUSR1', () => undefined);
  const nodeFlags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  if (!process.features.inspector || debuggerFlags.test(nodeFlags)) return;
  // The signal may have arrived while Node.js itself was starting.
  // oxlint-disable-next-line frontdesk/deterministic -- it concerns the real process
  setTimeout(() => {
    const inspector = process.getBuiltinModule('node:inspector');
    if (inspector.url() !== undefined) inspector.close();
  }, closeDelayMs).unref();
}
