import { judgeStep, phaseOf } from '../../../../checkers/test-controller/verdict/verdict.ts';

it.each([
  [{ quietForMs: 999 }, 'working'],
  [{ quietForMs: 1000 }, 'quiet'],
  // Real time alone ends nothing, so a slow machine does not change the verdict.
  [{ wallMs: 60_000, quietForMs: 1000 }, 'quiet'],
  [{ wallMs: 60_000, writeCount: 20 }, 'working'],
  [{ wallMs: 60_000, writeCount: 21 }, 'write-loop'],
  [{ wallMs: 4999, writeCount: 21 }, 'working'],
  [{ idleMs: 5000, quietForMs: 200 }, 'timed-out'],
  [{ idleMs: 5000, quietForMs: 199 }, 'working'],
])('phaseOf(%j) is %s', (progress, phase) => {
  const limits = { timeoutMs: 5000, requiredQuietMs: 1000, maxWrites: 20 };
  expect(phaseOf({ wallMs: 0, idleMs: 0, quietForMs: 0, writeCount: 0, ...progress }, limits)).toBe(
    phase,
  );
});

const late = { phase: 'timed-out' };
it.each([
  [{}, 'passed'],
  [{ controller: 'starting' }, 'wait'],
  [{ ...late, controller: 'starting' }, 'never-ready'],
  [{ ...late, controller: 'crash-looping' }, 'no-recovery'],
  [{ fault: 'pending' }, 'wait'],
  [{ fault: 'overdue' }, 'never-fired'],
  [{ fault: 'overdue', errors: ['count'] }, 'wait'],
  [{ ...late, fault: 'pending', errors: ['surplus'] }, 'never-fired'],
  [{ phase: 'write-loop' }, 'never-at-rest'],
  [{ errors: ['field'] }, 'wait'],
  [{ ...late, errors: ['field'] }, 'no-recovery'],
  [{ ...late, errors: ['condition'], hasResumed: true }, 'different-end-state'],
  [{ errors: ['count', 'surplus'] }, 'extra-creations'],
  [{ errors: ['changes'] }, 'different-end-state'],
  [{ errors: ['surplus', 'write'] }, 'writes-after-restart'],
  [{ errors: ['replaced'] }, 'replaced-in-upgrade'],
  [{ errors: ['rejected'] }, 'wait'],
  [{ ...late, errors: ['rejected', 'field'] }, 'rejected-in-upgrade'],
  [{ ...late, errors: ['skipped'] }, 'skipped-work'],
  [{ warnings: ['write'] }, 'passed'],
  [{ warnings: ['field'] }, 'wait'],
  [{ ...late, warnings: ['field'] }, 'warning'],
  [{ ...late, warnings: ['field'], errors: ['count'] }, 'no-recovery'],
])('judgeStep(%j) is %s', ({ errors = [], warnings = [], ...observed }, expected) => {
  const verdict = judgeStep({
    phase: 'quiet',
    fault: 'fired',
    controller: 'ready',
    hasResumed: false,
    errors: errors.map((type) => ({ type })),
    warnings: warnings.map((type) => ({ type })),
    ...observed,
  });
  expect(verdict.finding ?? verdict.type).toBe(expected);
});
