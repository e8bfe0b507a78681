# Health checks for every kind that reports a status. Merge these keys into Argo CD's ConfigMap; do not replace it:
#   kubectl patch configmap argocd-cm --namespace argocd --patch-file argocd-cm-patch.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
data:
  resource.customizations.health.copyhold.dev_GlobalTenantResource: &ready |
    local waits = {DependencyNotReady = true, Progressing = true}
    for _, condition in ipairs((obj.status or {}).conditions or {}) do
      -- A v2 instance that fails keeps its old status.observedGeneration, so read that of the condition.
      if condition.type == "Ready" and condition.observedGeneration == obj.metadata.generation then
        if (obj.spec or {}).cordoned then
          return {status = "Suspended", message = "spec.cordoned is true"}
        elseif condition.status == "True" then
          return {status = "Healthy", message = condition.message}
        elseif condition.status == "False" and not waits[condition.reason] then
          return {status = "Degraded", message = condition.message}
        end
        return {status = "Progressing", message = condition.message}
      end
    end
    return {status = "Progressing", message = "Waiting for Copyhold"}
  resource.customizations.health.copyhold.dev_TenantResource: *ready
  resource.customizations.health.copyhold.dev_Tenant: *ready
  resource.customizations.health.copyhold.dev_GlobalResourcePermitTemplate: *ready
  resource.customizations.health.copyhold.dev_ResourcePermitTemplate: *ready
  resource.customizations.health.copyhold.dev_ResourcePermit: *ready

  # Leave out the API groups that Stakater's Template Operator still serves.
  resource.customizations.health.tenantoperator.stakater.com_TemplateGroupInstance: *ready
  resource.customizations.health.tenantoperator.stakater.com_TemplateInstance: *ready
  resource.customizations.health.templates.stakater.com_ClusterTemplateInstance: *ready
  resource.customizations.health.templates.stakater.com_TemplateInstance: *ready
  resource.customizations.health.templates.v2.stakater.com_TemplateInstance: *ready
  resource.customizations.health.templates.v2.stakater.com_Template: |
    if obj.status == nil or obj.status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for Copyhold"}
    end
    if obj.status.phase == "Valid" then
      return {status = "Healthy"}
    end
    for _, condition in ipairs(obj.status.conditions or {}) do
      if condition.status == "False" then
        return {status = "Degraded", message = condition.message}
      end
    end
    return {status = "Degraded", message = obj.status.phase}

  # Kubernetes adds rules to the chart's aggregated ClusterRoles. If you already have this key, add the line to it.
  resource.compareoptions: |
    ignoreAggregatedRoles: true
