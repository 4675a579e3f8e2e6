-- Marks a former leader as down as soon as a leader on a later timeline passes its check. This closes the former leader's sessions, which
-- would otherwise hang until several of its own checks have timed out. haproxy.cfg stores each leader's timeline in a variable.
local function timeline(server)
  local number = tonumber(core.get_var("proc.timeline" .. server.puid))
  return server:get_stats().status:find("^UP") and number and number > 0 and number or nil
end

local function close_former_leaders()
  local timelines, latest = {}, 0
  for _, server in pairs(core.backends["primary"].servers) do
    timelines[server] = timeline(server)
    latest = math.max(latest, timelines[server] or 0)
  end
  for server, number in pairs(timelines) do
    if number < latest then
      server:check_force_down()
    end
  end
end

core.register_init(function()
  for _, server in pairs(core.backends["primary"].servers) do
    server:event_sub({ "SERVER_UP", "SERVER_CHECK" }, close_former_leaders)
  end
end)
