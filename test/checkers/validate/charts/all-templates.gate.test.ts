import { execSync } from 'node:child_process';
import { runCli } from '../../../cli/in-process.ts';
import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { chart, check, edit, validate } from '../check.ts';

putProgramsOnPath();

const extra = 'web/templates/extra.yaml';
const files = {
  ...chart,
  'web/values.yaml': `${chart['web/values.yaml']}extra: {enabled: false, labels: {}, useToken: false}\ndb: {enabled: false}`,
  [extra]: `{{- if .Values.extra.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: extra
  {{- with .Values.extra.labels }}
  labels:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  ports: [{port: 80, protocol: TCP}]
  {{- if .Values.extra.useToken }}
  sessionAffinity: None
  {{- end }}
{{- end }}`,
};

it.each(['text', 'short', 'json', 'junit', 'sarif'])(
  'the format %s names a template that is switched off',
  async (format) => {
    useFiles(files);
    const { code, stdout, stderr } = await runCli(['validate', extra, '-o', format]);
    expect([code, stdout + stderr]).toEqual([0, expect.stringContaining(extra)]);
  },
);

describe('allTemplates', () => {
  it.each([
    ['v1', 'apps/v1beta1', 2, 'unknown-kind'],
    ['nindent 4', 'nindent 2', 8, 'unknown-field'],
    ['nindent 4', 'indent 4', 8, 'syntax'],
    ['toYaml .', 'toYaml .Values.image', 8, 'build-failed'],
    ['TCP', 'tcp', 11, 'invalid-value'],
  ])('warns about "%s" as "%s"', async (from, to, line, code) => {
    useFiles(edit(files, extra, from, to));
    expect(await check({ allTemplates: true })).toEqual([`${extra}:${line} ${code} warning`]);
  });

  it('gives a command with only the values that show the mistake', async () => {
    useFiles(edit(files, extra, 'sessionAffinity', 'afinity'));
    const [{ command }] = (await validate({ allTemplates: true })).diagnostics;
    expect(command.match(/[\w.]+(?==)/g)).toEqual(['extra.enabled', 'extra.useToken']);
    expect(execSync(command, { env: process.env }).toString()).toContain('afinity');
  });

  it('names a template that needs further values, and renders the others', async () => {
    const db = 'web/templates/db.yaml';
    useFiles({
      ...files,
      [db]: '{{ if .Values.db.enabled }}kind: {{ .Values.db.server.kind }}{{ end }}',
    });
    expect(await validate({ allTemplates: true })).toMatchObject({
      diagnostics: [],
      unrenderedTemplates: [db],
    });
  });

  it('is not suggested if the settings have it', async () => {
    useFiles({
      ...chart,
      [extra]: '{{ if false }}kind: Pod{{ end }}',
      '.frontdesk.yaml': 'validate: {allTemplates: true}',
    });
    expect((await runCli(['validate', '.'])).stdout).toContain(`(${extra}); use values in ci/`);
  });

  it('names the line that gives a helper the wrong context', async () => {
    useFiles(edit(files, extra, 'toYaml .', 'include "web.labels" .'));
    expect((await validate({ allTemplates: true })).diagnostics).toMatchObject([
      { message: expect.stringContaining('in a call from extra.yaml:8') },
    ]);
  });

  it('gives no map to a key that only resembles labels, or that values.yaml lacks', async () => {
    const actions = ['honorLabels', 'relabels', 'hasLabels'].map(
      (key) => `{{ with .Values.${key} }}{{ toJson . }}{{ end }}`,
    );
    useFiles(
      edit(
        edit(files, extra, 'None', actions.join('')),
        'web/values.yaml',
        'db:',
        'honorLabels:\nrelabels: {}\ndb:',
      ),
    );
    expect(await check({ allTemplates: true })).toEqual([]);
  });

  it("does not repeat a case's error", async () => {
    useFiles({
      ...edit(files, extra, '  ports', '  typ: NodePort\n  ports'),
      'web/ci/a-values.yaml': 'extra: {enabled: true}',
    });
    expect(await check({ allTemplates: true })).toEqual([`${extra}:11 unknown-field`]);
  });
});
