import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import { anything } from '../../../../apiserver/apimachinery/compiled-type.ts';
import {
  mapPatchErrors,
  readPatched,
  applyPatch,
} from '../../../../apiserver/rest/verbs/patch-helpers.ts';
import { runToCompletion } from '../../patch/script.ts';

function* failWith(error) {
  yield;
  throw error;
}

it.each([
  new ApiError(500, 'InternalError', 'a'),
  new ApiError(413, '', 'b'),
  Object.assign(new Error('c'), { code: 500, reason: '' }),
  Object.assign(new Error('d'), { code: 400 }),
])('the error %s, which is not about the patch, passes unchanged', async (error) => {
  const run = async (steps) => runToCompletion(steps);
  await expect(run(mapPatchErrors(() => failWith(error)))).rejects.toBe(error);
  await expect(run(readPatched({ target: {}, result: {} }, failWith(error)))).rejects.toBe(error);
});

it.each(['kind', 'apiVersion'])('a strategic merge patch ignores its %s', (field) => {
  expect(runToCompletion(applyPatch({}, 'strategic', { [field]: 'a' }, anything))).toEqual({});
});
