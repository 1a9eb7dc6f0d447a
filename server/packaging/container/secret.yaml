# The secrets for kubernetes.yaml. The members refuse to start while the group secret is empty. Fill in two results of
# "openssl rand -hex 16" in a copy that is not under version control. A running group cannot change its group secret.
apiVersion: v1
kind: Secret
metadata:
  name: blitzdb
type: Opaque
stringData:
  group-secret: ""
  password: ""
