// Reruns a representative subset of the kubectl suites on a real etcd. Set
// FRONTDESK_TEST_ENGINE=etcd to run any other suite that way.
import { describeWithEtcd, missingEtcdPrograms } from '../support/programs/describe-with-etcd.ts';

if (missingEtcdPrograms().length > 0) {
  describeWithEtcd('kubectl with a real etcd', () => {
    it('behaves as with the embedded store', () => undefined);
  });
} else {
  process.env['FRONTDESK_TEST_ENGINE'] = 'etcd';
  // Importing the suites registers their tests under this file. The query makes it a separate
  // module, because a worker evaluates a module once and may also run the suite by itself.
  // @ts-expect-error -- The compiler does not resolve a path with a query.
  await import('./kubectl-services.gate.test.ts?etcd');
  // @ts-expect-error -- The compiler does not resolve a path with a query.
  await import('./kubectl-delete.gate.test.ts?etcd');
}
