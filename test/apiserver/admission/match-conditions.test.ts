// Tests the matchConditions of webhooks and admission policies.
import { evaluateMatchConditions } from '../../../apiserver/admission/match-conditions.ts';
import { compile } from '../../../apiserver/cel/environment.ts';

it('stops evaluating match conditions when the request is aborted', async () => {
  const expression = '[1, 2, 3].all(a, a > 0)';
  const condition = { expression, program: compile(expression, { variables: {} }) };
  const abortController = new AbortController();
  const request = { signal: abortController.signal };
  expect(await evaluateMatchConditions([condition], {}, request)).toBe(true);
  const pending = evaluateMatchConditions([condition, condition], {}, request);
  abortController.abort(new Error('gone'));
  await expect(pending).rejects.toThrow('gone');
});
