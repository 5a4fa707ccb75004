import { expect, it } from '@jest/globals';
import { parseFlags } from '../../../cluster/flags/config.js';
import { memberOptions } from '../../../cluster/flags/member-options.js';

it('memberOptions passes --initial-cluster-token on to the member', () => {
  const { store, dataDir } = parseFlags(['--initial-cluster-token=staging']);
  expect(memberOptions(store, dataDir).clusterToken).toBe('staging');
});
