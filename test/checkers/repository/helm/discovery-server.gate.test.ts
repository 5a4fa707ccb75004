import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { onTestFinished } from '../../../support/cleanup.ts';
import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { check, validate } from '../../validate/check.ts';

putProgramsOnPath();

describe.each([
  ['a chart', false],
  ['a packed subchart', true],
])('%s that asks for a removed API', (_form, isPacked) => {
  function useChart(label: string): void {
    useFiles({
      'parent/Chart.yaml': 'apiVersion: v2\nname: parent\nversion: 1.0.0',
      'web/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0',
      'web/values.yaml': 'Capabilities: {KubeVersion: own}',
      'web/templates/map.yaml': `apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ if .Capabilities.APIVersions.Has "policy/v1beta1" }}Wrong{{ else }}right{{ end }}
  labels:
    version: "${label}"`,
    });
    if (isPacked) execFileSync('helm', ['package', 'web', '-d', 'parent/charts']);
    rmSync(isPacked ? 'web' : 'parent', { recursive: true });
  }

  it('prints a bare KubeVersion as a version', async () => {
    useChart(
      '{{ $c := .Capabilities }}{{ $c.KubeVersion }}-{{ .Values.Capabilities.KubeVersion }}',
    );
    expect(await validate()).toMatchObject({ diagnostics: [], counts: { objects: 1 } });
  });

  it('renders a kind that is not served, and looks up nothing', async () => {
    const lookups = ['"v1" "Secret" "a" "b"', '"a.io/v1" "A" "a" "b"', '"a.io/v1" "A" "" ""'];
    useChart(`${lookups.map((it) => `{{ if lookup ${it} }}!{{ end }}`).join('')}"
---
apiVersion: policy/v1beta1
kind: PodSecurityPolicy
metadata:
  name: "old`);
    expect(await validate()).toMatchObject({
      diagnostics: [{ code: 'unknown-kind' }],
      counts: { objects: 2 },
    });
  });

  it("ignores the cluster of the user's environment", async () => {
    useChart('v1');
    // Helm would fail for a context that its kubeconfig lacks.
    process.env.HELM_KUBECONTEXT = 'production';
    onTestFinished(() => {
      delete process.env.HELM_KUBECONTEXT;
    });
    expect(await validate()).toMatchObject({ diagnostics: [], counts: { objects: 1 } });
  });

  it('fails for a misspelled member of Capabilities', async () => {
    useChart('{{ .Capabilities.KubeVersion.Mayor }}');
    const { diagnostics } = await validate();
    expect(diagnostics).toMatchObject([
      { code: 'build-failed', message: expect.stringContaining('Mayor') },
    ]);
  });

  it("places an invalid value in the user's own file", async () => {
    useChart('{{ .Capabilities.KubeVersion }}!');
    expect(await check()).toEqual([
      expect.stringContaining(
        isPacked ? 'parent/charts/web-1.0.0.tgz' : 'web/templates/map.yaml:6',
      ),
    ]);
  });
});
