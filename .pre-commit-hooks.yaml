# Hooks for https://pre-commit.com. docs/guides/validate-manifests.md shows how to use them.
- id: frontdesk-validate
  name: frontdesk validate
  description: Checks Kubernetes manifests with the API server's rules.
  entry: frontdesk validate
  language: node
  # YAML, JSON, and the helpers of charts.
  files: &files (?i)\.(ya?ml|json)$|(^|/)(Kustomization|templates/.*\.tpl)$
  # One process must see all the files, because one may have the CRD that another needs.
  require_serial: true
  # Otherwise, "Passed" would hide the warnings, such as one about a root that was not built.
  verbose: true
- id: frontdesk-validate-system
  name: frontdesk validate
  description: The same check with the frontdesk on PATH, so that nothing is built.
  entry: frontdesk validate
  language: system
  files: *files
  require_serial: true
  verbose: true
