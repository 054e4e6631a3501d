# a comment
service {
  name = "web"  // another
  id   = "web-1"
  port = 8080
  tags = ["v1", "a.b",]
  meta = { Team_Name = "x" }
  meta { "zone" = "y" }
  token = "secret"
  enable_tag_override = true
  tagged_addresses { wan_ipv4 { address = "10.0.0.1", port = 80 } }
  weights { passing = 3 }
  /* two
     checks */
  check {
    id = "up"
    http = "http://localhost:8080/"
    header { X_Key = ["1"] }
    tls_skip_verify = true
    interval = "10s"
  }
  check { ttl = "1m" }
}
