import { isExplained } from '../../../../checkers/try/phases/run-step.ts';

const web = { kind: 'Deployment', namespace: 'shop', name: 'web' };
const serverMessage = 'Deployment.apps "web" is invalid: "make && run": field is immutable';
const rejected = {
  failedHooks: [],
  rejections: [{ object: web, error: { message: serverMessage } }],
};
const hookFailed = { failedHooks: [{ object: { kind: 'Job', name: 'migrate' } }], rejections: [] };
const helm = (...parts) => ({ type: 'helm', fullText: `UPGRADE FAILED: ${parts.join(' && ')}` });

describe('isExplained', () => {
  it.each([
    ['the error of the rejected object', { type: 'object', object: web }, rejected, true],
    [
      'the error of another object',
      { type: 'object', object: { ...web, name: 'db' } },
      rejected,
      false,
    ],
    [
      'the error of its namesake',
      { type: 'object', object: { ...web, namespace: 'test' } },
      rejected,
      false,
    ],
    ["Helm's quote of the rejection", helm(`cannot patch "web": ${serverMessage}`), rejected, true],
    [
      'a further error of Helm',
      helm(serverMessage, 'no Service with the name "web" found'),
      rejected,
      false,
    ],
    [
      "Helm's error for the hook",
      helm('job migrate failed: BackoffLimitExceeded'),
      hookFailed,
      true,
    ],
    [
      'an error of Helm that is not about the hook',
      helm('no matches for kind "Task"'),
      hookFailed,
      false,
    ],
    ['a stopped Helm, after a failed hook', { type: 'unspecific' }, hookFailed, true],
    ['a stopped Helm, after a rejection', { type: 'unspecific' }, rejected, false],
  ])('decides on %s', (_, error, causes, expected) => {
    expect(isExplained(error, causes)).toBe(expected);
  });
});
