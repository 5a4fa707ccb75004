// Tests the help and shell completion that are generated from the command and flag tables.
import { execFile } from 'node:child_process';
import { commands } from '../../../cli/command-table.ts';
import { describeCommand } from '../../../cli/commands/describe-command.ts';
import { runCommand } from '../../support/servers/server-process.ts';
import { runCli } from '../in-process.ts';

describe('help', () => {
  it('lists every command under a heading', async () => {
    const { stdout, code } = await runCommand(['help']);
    expect(code).toBe(0);
    const lines = stdout.trimEnd().split('\n');
    expect(lines.length).toBeLessThanOrEqual(40);
    expect(lines.filter((line) => line.endsWith(':')).slice(0, 3)).toEqual([
      'Validate and apply manifests:',
      'List and watch objects:',
      'Learn how state is stored:',
    ]);
    expect(stdout).toMatch(/\nFind bugs:\n {2}try .*\n {2}test-controller /);
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(100);
    const named = /\nAs in kubectl: ([^]*?)\n\n/.exec(stdout)?.[1].split(/, |\n {2}and /);
    for (const [name, { group }] of Object.entries(commands))
      if (group === 'As in kubectl') expect(named).toContain(name);
      else expect(stdout).toContain(`\n  ${name} `);
  });

  it('shows the description and flags of each command', async () => {
    for (const [name, command] of Object.entries(commands)) {
      const text = await describeCommand(name, command);
      expect(text).toContain(command.summary);
      for (const flag of Object.keys(await command.flags())) expect(text).toContain(`--${flag}`);
      for (const line of text.split('\n')) expect(line.length).toBeLessThanOrEqual(100);
    }
    const { serve } = commands;
    const expected = serve && (await describeCommand('serve', serve));
    expect((await runCli(['serve', '--help'])).stdout).toBe(expected);
  });

  it('explains each subcommand of learn', async () => {
    const { stderr } = await runCli(['learn', 'nonsense']);
    const names = stderr.trim().split('expected one of ')[1].split(', ');
    const { stdout } = await runCli(['learn', '--help']);
    expect(names.filter((name) => !stdout.includes(`\n  ${name} `))).toEqual([]);
  });

  it('shows short flags next to long ones, and lists rejected flags separately', async () => {
    expect((await runCli(['help', 'get'])).stdout).toContain('  -n, --namespace NAME ');
    const { stdout } = await runCli(['help', 'etcd']);
    expect(stdout).toMatch(/\nNot implemented \(rejected if set\):\n {2}--discovery, /);
  });

  it('lists only the output formats that the command supports', async () => {
    const { stdout } = await runCli(['help', 'inspect']);
    expect(stdout).toMatch(/--output FORMAT +Output format: yaml or json\./);
    expect(await runCli(['inspect', '-o', 'wide'])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('yaml, json'),
    });
  });

  it.each([
    ['get', 'list'],
    ['log', 'history'],
  ])('suggests %s for the word %s', async (command, word) => {
    expect(await runCli([word, 'pods'])).toMatchObject({
      code: 2,
      stderr: `frontdesk: unknown command "${word}"; did you mean ${command}?\n`,
    });
  });

  it('suggests a similar command for a typo', async () => {
    expect(await runCommand(['servr'])).toMatchObject({
      code: 2,
      stderr: 'frontdesk: unknown command "servr"; did you mean serve?\n',
    });
    expect(await runCli(['nonsense'])).toMatchObject({
      code: 2,
      stderr: 'frontdesk: unknown command "nonsense"; see frontdesk help\n',
    });
  });
});

it('--version prints the same output as the version command', async () => {
  const { stdout } = await runCli(['--version']);
  expect(stdout).toMatch(
    /^frontdesk \d+\.\d+\.\d+\nKubernetes API v1\.\d+\.\d+\nCommit (?:[0-9a-f]{8,}(?:-dirty)?|unknown)\n$/,
  );
  expect((await runCli(['version'])).stdout).toBe(stdout);
});

describe('completion', () => {
  /** Returns bash's completions for the last of the given words. */
  async function complete(...words: string[]): Promise<string[]> {
    const { stdout: script } = await runCli(['completion', 'bash']);
    const line = ['frontdesk', ...words].map((word) => `'${word}'`).join(' ');
    const query = `COMP_WORDS=(${line}); COMP_CWORD=${words.length}; _frontdesk; printf '%s\\n' "\${COMPREPLY[@]}"`;
    return new Promise((resolve) => {
      execFile('bash', ['-c', `${script}\n${query}`], (_error, stdout) => {
        resolve(stdout.trim().split('\n'));
      });
    });
  }

  it('completes commands, subcommands and flags in bash', async () => {
    expect(await complete('ins')).toEqual(['inspect']);
    expect(await complete('snapshot', 're')).toEqual(['restore']);
    expect(await complete('serve', '--in-m')).toEqual(['--in-memory']);
    expect(await complete('--in-m')).toEqual(['--in-memory']);
    expect(await complete('get', '--out')).toEqual(['--output=', '--output-watch-events']);
    expect(await complete('help', 'et')).toEqual(['etcd']);
  });

  it('supports zsh and fish, and rejects an unknown shell', async () => {
    expect((await runCli(['completion', 'zsh'])).stdout).toMatch(/^#compdef frontdesk\n/);
    expect((await runCli(['completion', 'fish'])).stdout).toContain('-l in-memory');
    expect(await runCli(['completion', 'dos'])).toMatchObject({
      code: 2,
      stderr: 'frontdesk: specify a shell: bash, zsh, fish\n',
    });
  });
});
