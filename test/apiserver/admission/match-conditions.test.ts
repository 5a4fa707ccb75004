// Tests the matchConditions of webhooks and admission policies.
import { expect, it } from '@jest/globals';
import { holdConditions } from '../../../apiserver/admission/match-conditions.js';
import { compile } from '../../../apiserver/cel/environment.js';

it('stops evaluating match conditions when the request is aborted', async () => {
  const expression = '[1, 2, 3].all(a, a > 0)';
  const condition = { name: 'a', expression, program: compile(expression, { variables: {} }) };
  const leaving = new AbortController();
  expect(await holdConditions([condition], {}, leaving.signal)).toBe(true);
  const left = holdConditions([condition, condition], {}, leaving.signal);
  leaving.abort(new Error('gone'));
  await expect(left).rejects.toThrow('gone');
});
