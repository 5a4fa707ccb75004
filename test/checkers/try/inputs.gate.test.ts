// Tests `frontdesk try` with one ordinary mistake per file.
import { fixture, runTry } from './run-try.ts';

const unready = (reason) => `workload-not-ready Deployment/web: 0/1 ready; ${reason}`;
const startingWith = (...texts) => texts.map((text) => expect.stringContaining(text));

describe('frontdesk try -f', () => {
  it.each([
    ['control', 0, []],
    [
      'image-number-tag',
      1,
      [
        unready('container app: InvalidImageName'),
        'container-cannot-start Deployment/web: container app: "example.com/shop:4.5980468e+07"',
      ],
    ],
    [
      'nonroot-uid0',
      1,
      [
        unready('container app: CreateContainerConfigError'),
        'runAsUser is 0, but runAsNonRoot is true',
      ],
    ],
    [
      'probe-named-port',
      1,
      [
        unready('container app: running, but not ready'),
        'missing-port Deployment/web: container app has no port named "health" (readinessProbe); it has http',
      ],
    ],
    ['crd-name-clash', 1, ['crd-not-established CustomResourceDefinition/gadgets.example.com']],
    [
      'memory-millibytes',
      1,
      [
        unready('container app: '),
        'the memory limit 512m is too small to start a process; did you mean 512Mi?',
        'fractional byte value',
      ],
    ],
    [
      'rwo-on-three-nodes',
      1,
      [
        'volume-multi-attach PersistentVolumeClaim/data: the claim is ReadWriteOnce, but Deployment web would use it on 3 Nodes',
      ],
    ],
    [
      'service-selector',
      1,
      [
        'selector-matches-nothing Service/web: selector app=wbe matches no Pod; Deployment web has app=web',
      ],
    ],
    [
      'ingress-missing-service',
      1,
      ['missing-service Ingress/web: service "wbe" not found (backend of /); did you mean "web"?'],
    ],
    [
      'hpa-missing-target',
      1,
      [
        'missing-scale-target HorizontalPodAutoscaler/web: no scalable Deployment "wbe" (scaleTargetRef); did you mean "web"?',
      ],
    ],
    ['subpath-typo', 1, ['missing-key Deployment/web: volume c has no key "ngnix.conf"']],
    [
      'daemonset-no-node',
      1,
      [
        'no-matching-node DaemonSet/web: nodeSelector kubernetes.io/os=Linux matches no Node; node-1 has kubernetes.io/os=linux',
      ],
    ],
    ['duplicate-name', 1, ['duplicate-object Deployment/web: it is defined twice']],
  ])('%s.yaml exits with code %i', async (name, code, findings) => {
    const report = await runTry('-f', fixture(`inputs/${name}.yaml`));
    expect(report).toMatchObject({ code, errors: [], lines: startingWith(...findings) });
  });

  it.each([
    ['pvc-unknown-class', ['cluster-provides']],
    ['unsafe-sysctl', ['kubelets-allow-sysctl']],
    ['missing-pull-secret', ['object-already-exists']],
    ['missing-secret', ['object-already-exists']],
    ['cronjob-missing-sa', ['object-already-exists', 'object-already-exists']],
  ])("%s.yaml depends on the user's cluster, and passes with a note", async (name, assumptions) => {
    const notes = assumptions.map((assumption) => ({ assumption }));
    const report = await runTry('-f', fixture(`inputs/${name}.yaml`));
    expect(report).toMatchObject({ code: 0, errors: [], lines: [], notes });
  });

  it('lets Pods wait for a ReadWriteOnce volume in strict mode', async () => {
    const { workloads } = await runTry(
      '-f',
      fixture('inputs/rwo-on-three-nodes.yaml'),
      '--simulation-strict',
    );
    expect(workloads).toMatchObject([
      {
        status: '1/3 ready',
        reasons: startingWith('FailedAttachVolume: Multi-Attach error for volume "pvc-'),
      },
    ]);
  });

  it('fails for a missing Secret in strict mode, unless --ignore accepts it', async () => {
    const args = ['-f', fixture('inputs/missing-secret.yaml'), '--simulation-strict'];
    expect(await runTry(...args)).toMatchObject({
      code: 1,
      lines: startingWith(unready('container app: CreateContainerConfigError')),
    });
    expect(await runTry(...args, '--ignore', 'missing-secret:Secret/db')).toMatchObject({
      code: 0,
      workloads: [{ name: 'web', ready: true }],
      notes: [{ assumption: 'object-already-exists', ignored: true }],
    });
  });
});
