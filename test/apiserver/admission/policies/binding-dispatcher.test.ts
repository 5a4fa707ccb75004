// A write during a store outage must fail without leaving an unhandled promise rejection, which
// would terminate the server.
import { runIfBound } from '../../../../apiserver/admission/policies/binding-dispatcher.ts';
import { readBinding } from '../../../../apiserver/admission/policies/policy.ts';
import { ConfigurationCache } from '../../../../apiserver/admission/configuration-cache.ts';
import { StoreOutage } from '../../../support/stores/interrupted-store.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { requireInput } from '../../../../apiserver/admission/inputs.ts';
import { mutatingPolicies } from '../../../../apiserver/admission/policies/mutating-policies.ts';
import { validatingPolicies } from '../../../../apiserver/admission/policies/validating-policies.ts';
import { runAdmission } from '../plugins/admit.ts';

const interruption = new StoreOutage();
let fixture: RestFixture;
beforeAll(async () => {
  fixture = await new RestFixture(undefined, interruption.decorate).open();
});
afterAll(async () => {
  interruption.end();
  await fixture.close();
});

it('does not start policy evaluation if the bindings cannot be read', async () => {
  const { resources, caches } = fixture.deps;
  const plural = 'validatingadmissionpolicybindings';
  const bindings = new ConfigurationCache(resources, caches, plural, readBinding);
  interruption.begin();
  let startCount = 0;
  const waiting = runIfBound({ bindings }, () => {
    startCount += 1;
    return Promise.resolve();
  });
  await expect(waiting).rejects.toThrow();
  expect(startCount).toBe(0);
});

it('stays synchronous if there is no binding', () => {
  expect(runIfBound({ bindings: { all: () => [] } }, () => Promise.resolve())).toBeUndefined();
});

it.each([mutatingPolicies, validatingPolicies])(
  '%p is not run again when the inputs of a write are renewed',
  async (createPlugin) => {
    const all = jest.fn(() => []);
    const { request } = await runAdmission(createPlugin({ bindings: { all } }), 'CREATE pods', {
      hasCalledWebhook: true,
      preconditions: [requireInput({})],
    });
    await request.preconditions[0].renew();
    expect(all).toHaveBeenCalledTimes(1);
  },
);
