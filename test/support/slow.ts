import { it } from '@jest/globals';

/**
 * Declares a load or fuzz test that takes more than about a second. It is skipped in a quick run of
 * whole projects, and runs whenever tests are selected by path, as all are in the full tier.
 */
export const itSlow = process.env['FRONTDESK_SKIP_SLOW_TESTS'] === '1' ? it.skip : it;
