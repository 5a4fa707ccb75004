import {
  afterInspection,
  afterPoll,
  chooseAction,
  initialWaitState,
  pollIntervalMs,
} from '../../../../checkers/try/installers/wait-detection.ts';

const helm = (verb) => ({ verb, userAgent: 'Helm' });
const kubectl = (verb) => ({ verb, userAgent: 'kubectl' });
const waiting = { type: 'nothing-to-skip', isReleaseWaiting: true };
const ready = { type: 'nothing-to-skip', isReleaseWaiting: false };

/**
 * Polls for 6 s, and returns each action apart from polling, as `action@time`. `requests` has the
 * command's requests by their time, and every inspection has the result `found`.
 */
function actionsOf({ requests, found = ready, busyUntilMs = 0, intervalMs = pollIntervalMs }) {
  const actions = [];
  let state = initialWaitState(0);
  let requestCount = 0;
  for (let nowMs = intervalMs; nowMs <= 6000; nowMs += intervalMs) {
    const newRequests = nowMs in requests ? [requests[nowMs]] : [];
    requestCount += newRequests.length;
    const poll = { nowMs, newRequests, requestCount, isRunnable: nowMs <= busyUntilMs };
    state = afterPoll(state, poll);
    const action = chooseAction(state, poll);
    if (action !== 'keep-polling') actions.push(`${action}@${nowMs}`);
    if (action === 'stop') break;
    if (action === 'inspect') state = afterInspection(state, { ...found, requestCount });
  }
  return actions;
}

describe('the detection of a waiting command', () => {
  it.each([
    ['leaves a command alone that has sent no request', { requests: {} }, []],
    ['inspects once, soon after a watch', { requests: { 100: helm('watch') } }, ['inspect@140']],
    ['allows for throttling after a get', { requests: { 100: helm('get') } }, ['inspect@600']],
    [
      'starts to count again at each request',
      { requests: { 100: helm('get'), 500: helm('get') } },
      ['inspect@1000'],
    ],
    [
      'does not count the time in which the command uses a core',
      { requests: { 100: helm('watch') }, busyUntilMs: 3000 },
      ['inspect@3040'],
    ],
    [
      'does not take a blocked event loop for a quiet command',
      { requests: { 1000: helm('get') }, intervalMs: 1000 },
      [],
    ],
    [
      'stops Helm 4 when its watch can never end',
      { requests: { 100: helm('watch') }, found: waiting },
      ['inspect@140', 'stop@2640'],
    ],
    [
      'stops Helm 3 although it polls every two seconds',
      { requests: { 100: helm('get'), 2100: helm('get') }, found: waiting },
      ['inspect@600', 'inspect@2600', 'stop@3120'],
    ],
    [
      'gives Helm its full time again after a write',
      { requests: { 100: helm('watch'), 2000: helm('create') }, found: waiting },
      ['inspect@140', 'inspect@2500', 'stop@5000'],
    ],
    [
      'never stops another program',
      { requests: { 100: kubectl('watch') }, found: waiting },
      ['inspect@140'],
    ],
  ])('%s', (_, script, actions) => {
    expect(actionsOf(script)).toEqual(actions);
  });

  it('keeps inspecting while time can be skipped, and adds that time up until the next write', () => {
    const poll = (nowMs, ...newRequests) => ({
      nowMs,
      newRequests,
      requestCount: 1,
      isRunnable: false,
    });
    const skipped = { type: 'skipped-time', skippedMs: 5000 };
    let state = [poll(20, helm('watch')), poll(60)].reduce(afterPoll, initialWaitState(0));
    state = afterInspection(afterInspection(state, skipped), skipped);
    expect(chooseAction(state, poll(60))).toBe('inspect');
    expect(afterPoll(state, poll(80, helm('get'))).wait.skippedMs).toBe(10_000);
    expect(afterPoll(state, poll(80, helm('patch'))).wait.skippedMs).toBe(0);
  });
});
