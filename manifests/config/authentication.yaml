# For --authentication-config. Reading a missing claim rejects the token, so optional claims use
# `.?` and `orValue`. Iterating over a claim needs `dyn`.
apiVersion: apiserver.config.k8s.io/v1
kind: AuthenticationConfiguration
jwt:
  - issuer:
      url: https://login.example.com
      audiences: [kubernetes]
    claimValidationRules:
      - expression: claims.?email_verified.orValue(false) == true
        message: the email address is not verified
    claimMappings:
      username: { expression: claims.email }
      groups: { expression: 'dyn(claims.?groups.orValue([])).map(group, "oidc:" + group)' }
    userValidationRules:
      - expression: '!user.username.startsWith("system:")'
        message: the system prefix is reserved
anonymous:
  enabled: true
  conditions: [{ path: /livez }]
