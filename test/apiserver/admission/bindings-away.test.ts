// A write during a store outage must fail without leaving an unhandled promise rejection, which
// would terminate the server.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { whenBound } from '../../../apiserver/admission/policies/binding-dispatcher.js';
import { readBinding } from '../../../apiserver/admission/policies/policy.js';
import { Registrations } from '../../../apiserver/admission/configuration-cache.js';
import { Interruption } from '../../support/interrupted-store.js';
import { Desk } from '../../support/rest-fixture.js';

const interruption = new Interruption();
let desk: Desk;
beforeAll(async () => {
  desk = await new Desk(undefined, interruption.around).open();
});
afterAll(async () => {
  interruption.end();
  await desk.close();
});

it('does not start policy evaluation if the bindings cannot be read', async () => {
  const { catalog, caches } = desk.deps;
  const plural = 'validatingadmissionpolicybindings';
  const bindings = new Registrations(catalog, caches, plural, readBinding);
  interruption.begin();
  let begun = 0;
  const waiting = whenBound({ bindings }, () => {
    begun += 1;
    return Promise.resolve();
  });
  await expect(waiting).rejects.toThrow();
  expect(begun).toBe(0);
});
