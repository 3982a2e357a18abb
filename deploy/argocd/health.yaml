# Makes Argo CD read the verdict of Keelson's controller. See docs/guides/kubernetes.md#deploy-with-argo-cd-or-flux.
#
#   kubectl -n argocd patch configmap argocd-cm --patch-file deploy/argocd/health.yaml
#
# Argo CD selects a check by kind alone, so this one also judges all other StatefulSets, by their rollout.
data:
  resource.customizations.health.apps_StatefulSet: |
    local function progressing(message)
      return { status = "Progressing", message = message }
    end

    local function rollout()
      local spec, status = obj.spec, obj.status or {}
      local wanted = spec.replicas or 1
      if (status.observedGeneration or 0) < (obj.metadata.generation or 1) then
        return progressing("Kubernetes has not observed the latest spec")
      end
      if (status.readyReplicas or 0) < wanted then
        return progressing((status.readyReplicas or 0) .. " of " .. wanted .. " pods are ready")
      end
      local strategy = spec.updateStrategy or {}
      if strategy.type ~= "OnDelete" then
        local due = wanted - ((strategy.rollingUpdate or {}).partition or 0)
        if (status.updatedReplicas or 0) < due then
          return progressing((status.updatedReplicas or 0) .. " of " .. due .. " pods are updated")
        end
      end
      return { status = "Healthy" }
    end

    -- The chart sets the digest if a controller will write keelson/health: STATE/GENERATION/DIGEST, and perhaps ": REASON".
    local annotations = obj.metadata.annotations or {}
    local digest, verdict = annotations["keelson/settings-digest"], annotations["keelson/health"]
    -- A controller before 0.7 writes only its summary.
    if digest == nil or (verdict == nil and annotations["keelson/membership"] ~= nil) then
      return rollout()
    end

    -- Argo CD runs a check without Lua's string library, so the text is only compared.
    verdict = verdict or ""
    local function isState(state)
      local start = state .. "/" .. obj.metadata.generation .. "/" .. digest
      return verdict == start or (verdict > start .. ":" and verdict < start .. ";")
    end
    -- The rollout also counts, because a controller that is down leaves its last verdict behind.
    if isState("Healthy") then
      return rollout()
    end
    for _, state in ipairs({ "Degraded", "Suspended", "Progressing" }) do
      if isState(state) then
        return { status = state, message = verdict }
      end
    end
    return progressing("Keelson's controller has not judged the latest settings")
