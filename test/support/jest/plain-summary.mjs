// A Jest reporter that prints a one-line, machine-readable summary after Jest's own.
import { writeSync } from 'node:fs';

export default class PlainSummary {
  onRunComplete(_contexts, results) {
    const skipped = results.numPendingTests + results.numTodoTests;
    // A suite that failed to load counts as a failure.
    const failed = results.numFailedTests + results.numRuntimeErrorTestSuites;
    // Suites that are skipped for lack of a program have these prefixes.
    const tests = results.testResults.flatMap((file) => file.testResults);
    const notRunFor = (reason) =>
      tests.filter((test) => test.ancestorTitles.some((title) => title.startsWith(reason))).length;
    const notRun = notRunFor('NOT RUN, needs a real etcd');
    const unseen = notRunFor('NOT RUN, there is no chromium');
    const browser =
      unseen === 0 ? '' : `${unseen} tests look at a page and were not run: install chromium\n`;
    const advice =
      notRun === 0
        ? ''
        : `${notRun} tests compare with a real etcd and were not run: install etcd and etcdctl (Debian: etcd-server, etcd-client)\n`;
    const uncompared = notRunFor('NOT RUN, needs kube-controller-manager');
    const controllers =
      uncompared === 0
        ? ''
        : `${uncompared} tests compare with kube-controller-manager and kube-scheduler and were not run: put both on PATH, or set KUBE_BIN_DIR\n`;
    const unpulled = notRunFor('NOT RUN, needs docker-registry');
    const registry =
      unpulled === 0
        ? ''
        : `${unpulled} tests pull charts and were not run: install docker-registry\n`;
    const tail = skipped > 0 ? `, ${skipped} skipped` : '';
    // Jest prints its summary after this hook, so writing on exit keeps this line last.
    process.once('exit', () => {
      writeSync(
        2,
        `\n${advice}${browser}${controllers}${registry}${results.numPassedTests} passed, ${failed} failed${tail}\n`,
      );
    });
  }
}
