// Checks each decision on a table of its inputs, and then the text of each refusal and wait.
import {
  chooseRecipients,
  decideCommand,
  decideStep,
  needsOtherCopies,
} from '../../../../cluster/server/keys/decide-keys.ts';

const member = (id, facts = {}) => ({
  id,
  name: id.toUpperCase(),
  report: typeof facts === 'string' ? facts : { encryptsWithFile: false, ...facts },
});

const taskOf = (command, step, confirmedIds = ['a', 'b']) => ({
  id: 'task',
  command,
  step,
  confirmedIds,
  erases: command === 'encrypt',
});

/** Takes a name such as `replace trust`, with `erasing` at the end if it has replaced an `encrypt`. */
function parseTask(name: string) {
  const [command, step, erasing] = name.split(' ');
  return { ...taskOf(command, step), ...(erasing && { erases: true }) };
}

/** Splits a table into its rows, and each row into its cells and the name that ends it. */
const parseTable = (table: string) =>
  table
    .trim()
    .split('\n')
    .map((line) => {
      const [cells, name] = line.split('|').map((part) => part.trim());
      return { name, cells: cells.split(/ +/) };
    });

describe('decideCommand', () => {
  const clusters = {
    'one member': [member('a')],
    'two members': [member('a'), member('b')],
    'one is unreachable': [member('a'), member('b', 'unreachable')],
    'one is too old': [member('a'), member('b', 'too-old')],
    'one lacks a copy': [member('a'), member('b', { lacksCopy: true })],
    'one encrypts with a file': [member('a'), member('b', { encryptsWithFile: true })],
    'one has a supplied key': [member('a'), member('b', { suppliedKey: 'pki/ca.crt' })],
    'one is not confirmed': [member('a'), member('b'), member('c')],
  };
  const decide = (command, cluster, hasRecoveryKey, keyring = undefined) =>
    decideCommand({ command, memberIds: ['a', 'b'] }, keyring, clusters[cluster], hasRecoveryKey);

  // The columns are `encrypt` with and without a recovery key, and then `replace` with and without.
  const outcomes = parseTable(`
    start  refuse start  start  | one member
    start  refuse start  start  | two members
    refuse refuse refuse refuse | one is unreachable
    refuse refuse refuse refuse | one is too old
    refuse refuse refuse refuse | one lacks a copy
    refuse refuse start  start  | one encrypts with a file
    start  refuse refuse refuse | one has a supplied key
    start  refuse refuse refuse | one is not confirmed`);

  const decideColumns = (cluster, keyring) =>
    ['encrypt', 'replace'].flatMap((command) =>
      [true, false].map((hasKey) => decide(command, cluster, hasKey, keyring).type),
    );

  it.each(outcomes)('decides a first or a later command for: $name', ({ name, cells }) => {
    expect(decideColumns(name, undefined)).toEqual(cells);
    expect(decideColumns(name, { writeKey: 'key', copies: [] })).toEqual(cells);
  });

  // The columns are `encrypt` and `replace`. `usual` is the outcome without a running task.
  const whileRunning = parseTable(`
    follow usual  | encrypt prepare
    follow usual  | encrypt erase
    refuse follow | replace prepare
    refuse follow | replace revoke
    refuse usual  | replace distribute
    refuse usual  | replace rewrite
    follow follow | replace trust erasing
    follow usual  | replace erase erasing`);

  it.each(whileRunning)('decides a command during the task: $name', ({ name, cells }) => {
    for (const usual of outcomes) {
      const expected = usual.cells.map((outcome, column) =>
        cells[column >> 1].replace('usual', outcome),
      );
      expect(decideColumns(usual.name, { task: parseTask(name) })).toEqual(expected);
    }
  });

  it.each([
    [
      'encrypt',
      'one is unreachable',
      'B is unreachable. Start it, or remove it with frontdesk member remove',
    ],
    [
      'replace',
      'one is too old',
      'B runs an earlier release, or is still starting. Upgrade it, or remove',
    ],
    [
      'encrypt',
      'one encrypts with a file',
      'B encrypts Secrets with --encryption-provider-config. To move to a managed key, put `identity: {}` first',
    ],
    ['replace', 'one lacks a copy', `B lacks the cluster's keys. See "An encryption key is lost"`],
    ['encrypt', 'two members', 'First run frontdesk snapshot key >> recovery.key'],
    ['replace', 'one has a supplied key', 'B has a key that you supplied (pki/ca.crt). Replace it'],
    ['replace', 'one is not confirmed', 'a member has just joined. Repeat the command'],
  ])('gives the remedy when it refuses %s for: %s', (command, cluster, text) => {
    expect(decide(command, cluster, false).reason).toContain(text);
  });

  it('names the command that is still running', () => {
    const keyring = { task: taskOf('replace', 'use') };
    expect(decide('encrypt', 'two members', true, keyring).reason).toBe(
      'keys replace has not finished. See its progress with frontdesk keys status',
    );
  });
});

describe('decideStep', () => {
  const finished = (id, { step }, facts = {}) =>
    member(id, { finishedStep: `task/${step}`, ...facts });
  const decide = (task, members, writeKey = undefined) => {
    const decision = decideStep({ task, writeKey, copies: [] }, members);
    return decision.step ?? decision.type;
  };

  // All members have finished the step. The columns are a cluster without and with a managed key,
  // and then the same two in which one member encrypts with --encryption-provider-config.
  const outcomes = parseTable(`
    distribute distribute wait   wait   | encrypt prepare
    rewrite    rewrite    wait   wait   | encrypt distribute
    compact    compact    wait   wait   | encrypt rewrite
    erase      erase      wait   wait   | encrypt compact
    finish     finish     finish finish | encrypt erase
    trust      trust      trust  trust  | replace prepare
    use        use        use    use    | replace trust
    revoke     revoke     revoke revoke | replace use
    finish     distribute finish finish | replace revoke
    rewrite    rewrite    wait   wait   | replace distribute
    finish     finish     finish finish | replace rewrite
    trust      trust      trust  trust  | replace prepare erasing
    use        use        use    use    | replace trust erasing
    revoke     revoke     revoke revoke | replace use erasing
    distribute distribute wait   wait   | replace revoke erasing
    rewrite    rewrite    wait   wait   | replace distribute erasing
    compact    compact    wait   wait   | replace rewrite erasing
    erase      erase      wait   wait   | replace compact erasing
    finish     finish     finish finish | replace erase erasing`).map((row) => ({
    ...row,
    task: parseTask(row.name),
  }));

  it.each(outcomes)('decides what follows $name', ({ task, cells }) => {
    const actual = [false, true].flatMap((encryptsWithFile) => {
      const members = [finished('a', task), finished('b', task, { encryptsWithFile })];
      return [undefined, 'key'].map((writeKey) => decide(task, members, writeKey));
    });
    expect(actual).toEqual(cells);
  });

  it.each(outcomes)('waits in $name for any member that has not reported it', ({ task }) => {
    const otherStep = task.step === 'prepare' ? 'erase' : 'prepare';
    const lateMembers = [
      member('b'),
      member('b', 'unreachable'),
      member('b', 'too-old'),
      member('b', { finishedStep: `task/${otherStep}` }),
      member('b', { finishedStep: `earlier-task/${task.step}` }),
    ];
    for (const late of lateMembers)
      expect(decide(task, [finished('a', task), late], 'key')).toBe('wait');
  });

  it.each(outcomes)('needs confirmed members in $name only for the CA', ({ name, task, cells }) => {
    const replacesCa = /^replace (prepare|trust|use|revoke)/.test(name);
    const decideFor = (...ids) =>
      decide(
        task,
        ids.map((id) => finished(id, task)),
        'key',
      );
    const usual = cells[1];
    // The removed member may have got the new CA.
    expect(decideFor('a')).toBe(task.step === 'revoke' ? 'repeat' : usual);
    expect(decideFor('a', 'b', 'new')).toBe(replacesCa ? 'wait' : usual);
    expect(decideFor('new', 'other')).toBe(replacesCa ? 'wait' : usual);
    expect(decideFor('recovered')).toBe(replacesCa ? 'adopt' : usual);
  });

  it('is idle without a task', () => {
    const members = [member('a', 'unreachable')];
    expect(decideStep(undefined, members)).toEqual({ type: 'idle' });
    expect(decideStep({ copies: [] }, members)).toEqual({ type: 'idle' });
  });

  it.each([
    [[member('a'), member('b', { activity: 'ENOSPC' })], 'waiting for A; B: ENOSPC'],
    [[member('a', 'unreachable')], 'A is unreachable. If it is lost, run frontdesk member remove'],
    [
      [member('a'), member('c'), member('d')],
      'C, D joined after the confirmation. Run frontdesk member remove',
    ],
  ])('says why it waits: case %#', (members, reason) => {
    const keyring = { task: taskOf('replace', 'trust') };
    expect(decideStep(keyring, members)).toEqual({ type: 'wait', reason });
  });
});

/** The member ID of a copy is empty if that member has lost its key. */
const keyringOf = (task, ids) => ({
  task,
  copies: ids.map((id) => ({ memberId: id === 'lost' ? '' : id, publicKey: `old key of ${id}` })),
});

describe('needsOtherCopies', () => {
  it.each([
    // The columns are the copies, the members, and the result without and during a change of the CA.
    ['a b', 'a b', false, false],
    ['b a', 'a b', false, false],
    ['', 'a b', false, false],
    ['a', 'a b', true, true],
    ['a b', 'a', true, true],
    ['a lost', 'a b', true, true],
    ['a b', 'a b new', true, false],
    ['a b new', 'a b new', false, true],
    ['a b', 'recovered', true, false],
    ['a b', '', false, false],
  ])('for the copies "%s" and the members "%s" is %s, and %s', (copies, members, usual, forCa) => {
    const split = (text) => text.split(' ').filter((id) => id !== '');
    const decide = (task) => needsOtherCopies(keyringOf(task, split(copies)), split(members));
    for (const task of [undefined, taskOf('encrypt', 'prepare'), taskOf('replace', 'distribute')])
      expect(decide(task)).toBe(usual);
    for (const step of ['prepare', 'trust', 'use', 'revoke'])
      expect(decide(taskOf('replace', step))).toBe(forCa);
  });
});

describe('chooseRecipients', () => {
  const choose = (task, copies, members) =>
    chooseRecipients(keyringOf(task, copies), members).map(
      ({ memberId, publicKey }) => `${memberId}: ${publicKey}`,
    );
  const reporting = (id) => member(id, { publicKey: 'reported key' });

  it.each([
    ['reports a key, and has no copy', reporting('a'), [], ['a: reported key']],
    ['reports another key than that of its copy', reporting('a'), ['a'], ['a: reported key']],
    ['reports no key, and has no copy', member('a'), [], []],
    ['is unreachable, and has a copy', member('a', 'unreachable'), ['a'], ['a: old key of a']],
    ['is too old, and has a copy', member('a', 'too-old'), ['a'], ['a: old key of a']],
    ['is unreachable, and has no copy', member('a', 'unreachable'), ['b'], []],
    ['is unreachable, and has lost its key', member('a', 'unreachable'), ['lost'], []],
  ])('chooses the key of a member that %s', (_title, one, copies, expected) => {
    expect(choose(undefined, copies, [one])).toEqual(expected);
    expect(choose(taskOf('replace', 'trust'), copies, [one])).toEqual(expected);
  });

  it('leaves out a removed member', () => {
    expect(choose(undefined, ['a', 'b'], [reporting('a')])).toEqual(['a: reported key']);
  });

  it.each(['prepare', 'trust', 'use', 'revoke'])(
    'leaves out an unconfirmed member in the step %s of replace, even if it has a copy',
    (step) => {
      const members = [reporting('a'), reporting('new')];
      expect(choose(taskOf('replace', step), ['a', 'new'], members)).toEqual(['a: reported key']);
    },
  );

  it.each([
    ['encrypt', 'prepare'],
    ['replace', 'distribute'],
  ])('includes a new member during %s in the step %s', (command, step) => {
    expect(choose(taskOf(command, step), [], [reporting('new')])).toEqual(['new: reported key']);
  });
});
