title: Restart the Deployments that use a rotated Secret
steps:
- title: the first copy restarts nothing
  expect:
    ready: {kind: GlobalTenantResource, name: kiosk-db}
    objects:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cart, namespace: kiosk, generation: 1}

- title: the password changes
  edit:
    apiVersion: v1
    kind: Secret
    metadata: {name: db, namespace: kiosk-platform}
    stringData: {password: second}
- title: the Deployment has a new Pod template
  expect:
    ready: {kind: GlobalTenantResource, name: kiosk-db}
    objects:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cart, namespace: kiosk, generation: 2}
