// Whoever has the password of Redis's port sees all.
#pragma once

#include "dashboard/subject.h"
#include "redis/api/port.h"

namespace quorate::server {

[[nodiscard]] inline dashboard::Asks asks_of(const api::redis::Port& port) {
  return port.settings.password.empty() ? dashboard::Asks::nothing : dashboard::Asks::password;
}

[[nodiscard]] inline dashboard::Viewer viewer_at(api::redis::Port& port, const dashboard::Login& login) {
  const bool fits = port.settings.password.empty() || port.is_password(login.secret);
  if (!fits && !login.secret.empty()) ++port.counts.wrong_passwords;
  return {fits ? dashboard::Viewer::Rank::admin : dashboard::Viewer::Rank::stranger};
}

}  // namespace quorate::server
