// What a unit of systemd with Type=notify waits for (sd_notify(3)).
#pragma once

#include <string>

namespace quorate::server {

// "READY=1", say. Nothing happens where nobody asked to be told: without NOTIFY_SOCKET.
void notify_service_manager(const std::string& state);

}  // namespace quorate::server
