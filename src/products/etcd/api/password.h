// Passwords are kept as bcrypt hashes, as etcd keeps them. The functions take long on purpose, each step of
// the cost twice as long: never on the reactor.
#pragma once

#include <expected>
#include <string>

#include "http/rpc.h"

namespace quorate::api::etcd {

inline constexpr int least_password_cost = 4;
inline constexpr int most_password_cost = 16;  // some seconds
inline constexpr int usual_password_cost = 10;

[[nodiscard]] std::expected<std::string, http::Status> hash_password(const std::string& password, int cost);
// The hash to keep for a request's `password` and `hashedPassword`, which is in base64. The password counts
// if both are there. With neither, a new user has the empty password, but a change leaves none that fits.
enum class PasswordFor : bool { new_user, change };
[[nodiscard]] std::expected<std::string, http::Status> hash_to_keep(PasswordFor purpose,
                                                                    const std::string& password,
                                                                    const std::string& hashed, int cost);
// False also for a hash that would take longer to compare with than any that is made here.
[[nodiscard]] bool is_password(const std::string& password, const std::string& hash);
// Takes as long as a wrong password does, so that nobody learns by the clock which users there are.
void waste_time(int cost);

}  // namespace quorate::api::etcd
