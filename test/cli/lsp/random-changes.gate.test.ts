// Changes a repository at random, in the editor and on the disk. Whenever no buffer has unsaved
// edits, the editor must show what `validate` prints.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import * as fc from 'fast-check';
import { FileChangeType } from 'vscode-languageserver/node';
import { putProgramsOnPath } from '../../checkers/try/programs-on-path.ts';
import { chart, validate } from '../../checkers/validate/check.ts';
import { useFiles } from '../../support/use-files.ts';
import { describeReported, describeShown, Editor, uriOf } from './editor.ts';
import { crd, deployment, fluxKustomization, imagePatch, overlay, widget } from './manifests.ts';
import { seed } from '../../support/seeds.ts';

putProgramsOnPath();

const files = {
  ...overlay,
  ...chart,
  'dev/kustomization.yaml': 'resources: [../base]\nnamePrefix: dev-\n',
  'cluster/shop.yaml': fluxKustomization('shop', {
    patches: [imagePatch('web')],
    postBuild: { substitute: { COUNT: '2' } },
  }),
  'shop/kustomization.yaml': 'resources: [web.yaml]\n',
  'shop/web.yaml': deployment.replace('image:', '#image:').replace('2', '${COUNT}'),
  'plain/crd.yaml': crd('string'),
  'plain/widget.yaml': widget,
  '.frontdesk.yaml': '',
};

/** A file, a correct text in it, and a wrong one. An edit turns either into the other. */
const mistakes = [
  ['base/web.yaml', 'replicas:', 'replica:'],
  ['base/web.yaml', ' image:', ' #image:'],
  ['prod/patch.yaml', '- name: web', '- name: wbe'],
  ['prod/patch.yaml', 'Always', 'always'],
  ['dev/kustomization.yaml', '../base', '../bass'],
  ['web/values.yaml', '1Gi', '1GB'],
  ['web/templates/pod.yaml', 'env:', 'envs:'],
  ['cluster/shop.yaml', 'name: web', 'name: wbe'],
  ['shop/web.yaml', 'matchLabels:', 'matchLabel:'],
  ['plain/crd.yaml', 'string', 'integer'],
  ['plain/widget.yaml', 'size:', 'sise:'],
];

const settings = [
  '',
  'ignore: [unknown-field]',
  'skip: [Pod]',
  'exclude: [prod]',
  'exclude: [plain/crd.yaml]',
];
const maxBuffers = 3;

const git = (...args) =>
  execFileSync(
    'git',
    ['-c', 'user.name=a', '-c', 'user.email=a@example.com', '-c', 'commit.gpgSign=false', ...args],
    { encoding: 'utf8', stdio: 'pipe' },
  );
const read = (name) => readFileSync(name, 'utf8');
const toggle = (text, a, b) => (text.includes(a) ? text.replace(a, b) : text.replace(b, a));
const otherNameOf = (name) => toggle(name, '.yaml', '.yml');

function commit() {
  git('add', '--all');
  git('commit', '--allow-empty', '--no-verify', '--message=a');
}

/** Each public method is an action of the user. `isTidy` chooses between two ways to do it. */
class User {
  readonly buffers = new Set();
  readonly unsaved = new Set();
  readonly #editor;

  constructor(editor) {
    this.#editor = editor;
  }

  open({ name }) {
    if (this.buffers.has(name)) return;
    if (this.buffers.size === maxBuffers) this.#close([...this.buffers][0]);
    this.buffers.add(name);
    this.#editor.open(name);
  }

  edit({ name, texts }) {
    this.open({ name });
    this.#editor.splice(name, 0, Infinity, toggle(this.#editor.textOf(name), ...texts));
    this.unsaved.add(name);
  }

  save() {
    for (const name of this.unsaved) this.#editor.save(name);
    this.unsaved.clear();
  }

  write({ name, texts, isTidy }) {
    this.#editor.writeToDisk(name, toggle(read(name), ...texts));
    if (isTidy) this.#reload(name);
  }

  configure({ setting }) {
    this.#editor.writeToDisk('.frontdesk.yaml', `validate: {${setting}}`);
  }

  rename({ name, isTidy }) {
    const [newName, list] = [otherNameOf(name), `${dirname(name)}/kustomization.yaml`];
    renameSync(name, newName);
    this.#notify([name, newName]);
    this.open({ name: newName });
    if (isTidy && existsSync(list))
      this.#editor.writeToDisk(list, read(list).replace(basename(name), basename(newName)));
  }

  switchBranch({ isTidy }) {
    commit();
    git('checkout', '-');
    const changed = git('diff', '--name-only', '--no-renames', '@{-1}').split('\n').filter(Boolean);
    this.#notify(changed);
    if (isTidy) for (const name of changed) this.#reload(name);
  }

  /** A watcher reports a file that was replaced as created. */
  #notify(names) {
    const { Created, Deleted } = FileChangeType;
    const changes = names.map((it) => ({
      uri: uriOf(it),
      type: existsSync(it) ? Created : Deleted,
    }));
    this.#editor.notify('workspace/didChangeWatchedFiles', { changes });
    for (const name of this.buffers) if (!existsSync(name)) this.#close(name);
  }

  #reload(name) {
    if (this.buffers.has(name) && !this.unsaved.has(name))
      this.#editor.splice(name, 0, Infinity, read(name));
  }

  #close(name) {
    this.buffers.delete(name);
    this.unsaved.delete(name);
    this.#editor.close(name);
  }
}

/** Returns the number of diagnostics in the open files. */
async function expectAgreement(editor, { buffers }, history) {
  const { diagnostics } = await validate();
  let count = 0;
  for (const name of buffers) {
    const shown = (await editor.diagnostics(name)).map(describeShown);
    const expected = describeReported(name, diagnostics);
    expect({ history, name, shown }).toEqual({ history, name, shown: expected });
    expect((await editor.notes(name)).join()).not.toContain('unsaved');
    count += shown.length;
  }
  // A closed file has only the diagnostics that concern an open one.
  const all = diagnostics.map(({ file, range, code }) => `${file}:${range.line} ${code}`);
  const stale = (await editor.summary()).filter((it) => !all.includes(it));
  expect({ history, stale }).toEqual({ history, stale: [] });
  return count;
}

const actions = ['open', 'edit', 'edit', 'save', 'write', 'configure', 'rename', 'switchBranch'];
const parameters = fc.record({
  mistake: fc.constantFrom(...mistakes),
  setting: fc.constantFrom(...settings),
  isTidy: fc.boolean(),
});
/** A round has each action, in any order, and ends with a save. */
const round = fc.tuple(
  fc.shuffledSubarray(actions, { minLength: actions.length }).map((it) => [...it, 'save']),
  fc.array(parameters, { minLength: actions.length + 1, maxLength: actions.length + 1 }),
);

it('the editor agrees with validate after edits, checkouts, renames and new settings', async () => {
  useFiles(files);
  rmSync('.git', { recursive: true });
  git('init');
  commit();
  git('checkout', '-b', 'other');
  const editor = await Editor.start();
  const user = new User(editor);
  let [history, count] = [`seed ${seed}`, 0];
  for (const [order, choices] of await fc.sample(round, {
    seed,
    numRuns: 3,
    plugins: [fc.unbiased()],
  }))
    for (const [index, action] of order.entries()) {
      const { mistake, ...rest } = choices[index];
      const [original, ...texts] = mistake;
      const name = existsSync(original) ? original : otherNameOf(original);
      history += `; ${action} ${name} ${texts[1]} ${Object.values(rest).join()}`;
      user[action]({ name, texts, ...rest });
      await editor.settle();
      if (user.unsaved.size === 0) count += await expectAgreement(editor, user, history);
    }
  expect(count).toBeGreaterThan(0);
  expect(editor.messages).toEqual([]);
}, 300_000);
