the context of a Pod:
  given: { os: [null, { name: windows }] }
  at: spec
  oneOf:
    {
      securityContext.fsGroup: 5,
      securityContext.runAsUser: 5,
      securityContext.runAsGroup: 5,
      securityContext.supplementalGroups: [5],
      securityContext.supplementalGroupsPolicy: Strict,
      securityContext.fsGroupChangePolicy: Always,
      securityContext.seLinuxChangePolicy: Recursive,
      securityContext.seLinuxOptions: {},
      securityContext.seccompProfile: &default { type: RuntimeDefault },
      securityContext.appArmorProfile: *default,
      securityContext.sysctls: [{ name: a }, { name: b }],
      hostUsers: true,
      hostPID: true,
      hostIPC: true,
      shareProcessNamespace: true,
    }
the context of a container:
  at: spec.containers.0.securityContext
  given: { /spec.os: [null, { name: windows }] }
  oneOf:
    {
      runAsUser: 5,
      runAsGroup: 5,
      procMount: Default,
      seLinuxOptions: {},
      seccompProfile: *default,
      appArmorProfile: *default,
      capabilities: {},
      readOnlyRootFilesystem: true,
      privileged: true,
      allowPrivilegeEscalation: true,
    }
privileges:
  at: spec.containers.0.securityContext
  cross:
    - {
        allowPrivilegeEscalation: [null, false, true],
        privileged: [false, true],
        capabilities.add: [null, [SYS_ADMIN], [CAP_SYS_ADMIN]],
      }
    - { procMount: [Default, Unmasked], /spec.hostUsers: [null, false, true] }
host namespaces:
  cross:
    {
      hostUsers: [null, false, true],
      hostNetwork: [false, true],
      hostPID: [false, true],
      hostIPC: [false, true],
      shareProcessNamespace: [null, true],
    }
sysctls:
  each:
    securityContext.sysctls.0.name:
      ['a{253}', 'a{254}', ab-_c.de-_f/gh-_i, a.b, a., .a, a-.b, a.b-, a..b, -a, A]
  cross:
    securityContext.sysctls.0.name:
      [
        net.a,
        net/a,
        network,
        kernel.sem,
        kernel.sem2,
        kernel.shmmax,
        kernel.shmall,
        kernel.shmmni,
        kernel.shm_rmid_forced,
        kernel.shm,
        kernel.shm_next_id,
        kernel.msgmax,
        kernel.msgmnb,
        kernel.msgmni,
        kernel.msg,
        kernel.msg_next_id,
        fs.mqueue.a,
        fs/mqueue.a,
        kernel/sem,
      ]
    hostNetwork: [false, true]
    hostIPC: [false, true]
profiles:
  at: spec.securityContext
  cross:
    - seccompProfile.type: &types [Localhost, RuntimeDefault, Unconfined, '', Other]
      seccompProfile.localhostProfile: [null, '', a, /a/..]
    - appArmorProfile.type: *types
      appArmorProfile.localhostProfile: [null, '', ' ', ' a', 'a{4095}', 'a{4096}']
annotations:
  at: metadata.annotations
  each:
    '[controller.kubernetes.io/pod-deletion-cost]':
      [
        '',
        '0',
        '-0',
        '-01',
        '01',
        '+1',
        '-1',
        '1a',
        '1.0',
        '2147483647',
        '2147483648',
        '-2147483648',
        '-2147483649',
      ]
    '[container.apparmor.security.beta.kubernetes.io/other]': [unconfined]
    '[container.apparmor.security.beta.kubernetes.io/web]':
      [localhost/, 'localhost/ a', 'localhost/a{4095}', 'localhost/a{4096}', something/else]
    '[scheduler.alpha.kubernetes.io/critical-pod]': ['']
  cross:
    - { '[kubernetes.io/config.mirror]': ['', a], /spec.nodeName: [null, a] }
    - {
        '[container.apparmor.security.beta.kubernetes.io/web]': [unconfined],
        /spec.os.name: [linux, windows],
      }
seccomp annotations:
  cross:
    - /metadata.annotations[seccomp.security.alpha.kubernetes.io/pod]:
        &annotations [
          runtime/default,
          docker/default,
          unconfined,
          localhost/a,
          localhost/../b,
          '',
          other,
        ]
      securityContext.seccompProfile:
        &profiles [
          null,
          *default,
          { type: Unconfined },
          { type: Localhost, localhostProfile: a },
          { type: Other },
        ]
    - /metadata.annotations[container.seccomp.security.alpha.kubernetes.io/web]: *annotations
      containers.0.securityContext.seccompProfile: *profiles
AppArmor annotations:
  given:
    /metadata.annotations[container.apparmor.security.beta.kubernetes.io/web]: *annotations
  each:
    {
      securityContext.appArmorProfile: *profiles,
      containers.0.securityContext.appArmorProfile: *profiles,
    }
Windows options:
  at: spec.securityContext.windowsOptions
  each:
    gmsaCredentialSpecName: ['', a, A]
    gmsaCredentialSpec: ['', 'a{65536}', 'a{65537}']
    runAsUserName:
      [
        '',
        a,
        "a\tb",
        'a\b',
        'a\b\c',
        '\a',
        'a\',
        'a{104}',
        'a{105}',
        '. .',
        .a,
        a.,
        'a@b',
        '_{15}\a',
        '_{16}\a',
        'é{15}\a',
        '.a\a',
        'a:\a',
        'a{63}\a',
        'a{64}\a',
        'a.b{63}.c\a',
        'a.b{64}\a',
        'a{20}-\a',
        '-a{20}\a',
        'a{20}.b-\a',
        'a{63}.b{63}.c{63}.d{63}\a',
        'a{63}.b{63}.c{63}.d{62}.e\a',
      ]
  cross:
    /spec.os: [{}, { name: linux }, { name: windows }, { name: other }]
    runAsUserName: [null, a]
    /spec.containers.0.securityContext.windowsOptions: [null, {}]
host processes:
  set: &init { initContainers: [{ name: init, image: a }] }
  cross: &hostProcesses
    hostNetwork: [false, true]
    securityContext.windowsOptions.hostProcess: [null, false, true]
    containers.0.securityContext.windowsOptions.hostProcess: [null, false, true]
    initContainers.0.securityContext.windowsOptions.hostProcess: [null, false, true]
a server that forbids privileges:
  server: plain
  set: *init
  each:
    containers.0.securityContext.privileged: [false, true]
    initContainers.0.securityContext.privileged: [true]
    ephemeralContainers: [[{ name: a, image: a, securityContext: { privileged: true } }]]
  cross: *hostProcesses
annotations of a template:
  kind: PodTemplate
  at: template
  each:
    metadata.annotations:
      [
        { '!': a },
        { scheduler.alpha.kubernetes.io/critical-pod: '' },
        { seccomp.security.alpha.kubernetes.io/pod: unconfined },
      ]
  cross:
    metadata.annotations[container.apparmor.security.beta.kubernetes.io/web]: *annotations
    spec.securityContext.appArmorProfile: *profiles
