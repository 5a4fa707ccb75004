import { checkAddresses } from '../../../../checkers/try/side-installations/addresses.ts';
import { Renaming } from '../../../../checkers/try/rules/shared/renaming.ts';
import { service } from '../../../support/objects/workloads.ts';
import { snapshotOf } from '../fake-snapshot.ts';
import { app } from '../objects.ts';

it.each([
  ['http://RELEASE.default.svc.cluster.local:8080/status', {}, false],
  ['http://RELEASE:8080', {}, false],
  ['HOST=RELEASE:8080', {}, false],
  ['http://RELEASE.default.svc.cluster.local:9113/metrics', {}, true],
  ['HOST=RELEASE', {}, true],
  ['RELEASE:8080,RELEASE:9113', {}, true],
  ['RELEASE:8080', { clusterIP: 'None' }, true],
])(
  'checkAddresses reports %s only if the first Service (%j) serves it',
  (address, spec, isReported) => {
    const install = (release, fullName) =>
      snapshotOf(
        app(fullName, { args: [address.replaceAll('RELEASE', release)] }),
        service(fullName, { ports: [{ port: 9113 }], ...spec }),
      );
    const renaming = new Renaming('shop', { namespace: 'default' });
    const problems = checkAddresses(install('shop', 'shop'), install('alt', 'alt-shop'), renaming);
    expect(problems.some(({ rule }) => rule.name === 'missing-service')).toBe(isReported);
  },
);
