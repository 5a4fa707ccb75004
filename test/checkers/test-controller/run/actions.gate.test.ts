import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { startCheckedCluster } from '../../../../checkers/live/checked-cluster.ts';
import { performAction } from '../../../../checkers/test-controller/run/actions.ts';
import { sleep, systemClock } from '../../../../runtime/time/clock.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { inputs } from '../sweep.ts';

it('an apply step drops a null that the schema rejects, and reports other errors', async () => {
  const [crd, sample] = ['crd', 'sample'].map((name) =>
    parse(readFileSync(`${inputs}/null-field/${name}.yaml`, 'utf8')),
  );
  const cluster = await startCheckedCluster({ simulatedNodes: 0 }, {});
  onTestFinished(() => cluster.stop());
  const client = cluster.adminClient('test');
  const apply = (...objects) =>
    performAction(
      { type: 'apply', manifests: objects.map((object) => ({ object, source: 'sample.yaml' })) },
      {
        environment: { client },
        settings: { namespace: 'default' },
        waitBeforeRetry: () => sleep(systemClock, 50),
      },
    );
  await apply(crd, sample);
  const stored = await client.get({ ...sample, metadata: { name: 'a', namespace: 'default' } });
  expect(stored.spec).toEqual({ size: 1 });
  await expect(apply({ ...sample, metadata: { name: 'B' } })).rejects.toThrow(/metadata\.name/);
});
