import { localApiServices } from '../../../../apiserver/kinds/apiregistration/local-api-services.ts';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.ts';
import { ResourceRegistry } from '../../../../apiserver/kinds/resource-registry.ts';
import { kinds } from '../../../support/objects/kinds.ts';

const now = '2026-01-01T00:00:00Z';
const services = localApiServices(new ResourceRegistry(builtInResources(kinds)), now);
const named = (name: string): object | undefined =>
  services.find(({ metadata }) => metadata.name === name);

describe('local APIServices', () => {
  it('exist for every group version except apiregistration.k8s.io', () => {
    expect(services.map(({ metadata }) => metadata.name)).toEqual(
      expect.arrayContaining(['v1.', 'v1.apps', 'v1.autoscaling', 'v2.autoscaling']),
    );
    expect(named('v1.apiregistration.k8s.io')).toBeUndefined();
  });

  it('are Available and have no backing Service', () => {
    expect(named('v1.apps')).toMatchObject({
      spec: { group: 'apps', version: 'v1' },
      status: {
        conditions: [
          { type: 'Available', status: 'True', reason: 'Local', lastTransitionTime: now },
        ],
      },
    });
    expect(named('v1.')).toMatchObject({ spec: { version: 'v1', groupPriorityMinimum: 18000 } });
    expect(named('v1.')).not.toHaveProperty('spec.group');
  });
});
