-- Logs the addresses that have reached their connection limit, so that 'doctor' can name the limit. HAProxy itself does not log a connection
-- that it rejects before the session starts. haproxy.cfg counts these connections in gpc0.
local function report(port)
  local known = {}
  while true do
    core.msleep(500)
    local counts = {}
    for address, entry in pairs(port.stktable:dump({ { "gpc0", "gt", 0 } })) do
      counts[address] = entry.gpc0
      if entry.gpc0 ~= known[address] then
        local text = "source-limit: %s has reached the limit of %s (maxConnectionsPerSource); %d rejected"
        core.Warning(text:format(address:gsub("^::ffff:", ""), port.name, entry.gpc0))
      end
    end
    known = counts
  end
end

core.register_init(function()
  for _, name in ipairs({ "primary-clients", "replicas-clients" }) do
    if core.frontends[name] then
      core.register_task(report, core.frontends[name])
    end
  end
end)
